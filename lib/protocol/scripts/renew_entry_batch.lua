-- A batch of renew_entry.lua; see modules/batch.lua.
local function renew_entry(KEYS, ARGV)
  -- include renew_entry.lua
end
-- include modules/names.lua
-- include modules/batch.lua
-- include modules/batch_renew.lua
-- include modules/clock.lua
-- include modules/field.lua

local try, match, sub, tonumber = redis.pcall, string.match, string.sub, tonumber
local keys, arguments, layout = KEYS, ARGV, ARGV[#ARGV]
local count, replies = #layout / 3, {}
local second, varies = count, not is_uniform(layout)
-- One reading of the clock serves all items, as in acquire_entry_batch.lua.
local now = node_time()
local is_fenced, ttl, word, deadline, deadline_text  -- of the current item

-- Moves the deadline of a live entry forward. Returns true if it did.
local function renew_directly(key, token)
  local field = field_of(token, word)
  local value = try('HGET', key, field)
  if not value or value.err then return false end
  local old, mode, token_start = match(value, '^(%d+)( [rwp]%d* )()')
  old = tonumber(old)
  if not old or old <= now or old > deadline or sub(value, token_start) ~= token then
    return false
  end
  -- Another entry may have given the key a longer life.
  return (extend(key, ttl) or (tonumber(try('PTTL', key)) or 0) >= tonumber(ttl)) and
    try('HSET', key, field, deadline_text .. mode .. token) == 0
end

for item = 1, count do
  if varies or item == 1 then
    local before, _
    before, _, is_fenced = item_layout(layout, item)
    word = arguments[before + 2]
    if arguments[before + 1] ~= ttl then
      ttl = arguments[before + 1]
      deadline = now + ttl
      deadline_text = string.format('%.0f', deadline)
    end
  end
  if is_fenced then
    second = second + 1
    replies[item] = run_alone(renew_entry, layout, item, keys[second])
  elseif not renew_directly(keys[item], arguments[item]) then
    replies[item] = run_alone(renew_entry, layout, item)
  end
end
return batch_reply(replies, count, 1)
