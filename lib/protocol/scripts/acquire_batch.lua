-- A batch of acquire.lua and acquire_fenced.lua; see modules/batch.lua.
local function acquire(KEYS, ARGV)
  -- include acquire_fenced.lua
end
-- include modules/batch.lua
-- include modules/counter.lua

-- Returns nil if the item must run alone.
local function take_free_fenced(item, counter_key, before, length)
  local stored = length == 4 and read_counter(counter_key)
  if stored and redis.call('SET', KEYS[item], ARGV[item], 'NX', 'PX', ARGV[before + 1]) then
    return raise_counter(counter_key, stored, ARGV[before + 4])
  end
end

local try, keys, arguments, layout = redis.pcall, KEYS, ARGV, ARGV[#ARGV]
local count, replies = #layout / 3, {}
local second, varies = count, not is_uniform(layout)
local before, length, is_fenced = item_layout(layout, 1)
for item = 1, count do
  if varies then before, length, is_fenced = item_layout(layout, item) end
  if is_fenced then
    second = second + 1
    local is_ok, fence = pcall(take_free_fenced, item, keys[second], before, length)
    replies[item] = is_ok and fence or run_alone(acquire, layout, item, keys[second])
  else
    local set = try('SET', keys[item], arguments[item], 'NX', 'PX', arguments[before + 1])
    if not set or set.err then replies[item] = run_alone(acquire, layout, item) end
  end
end
return batch_reply(replies, count, 1)
