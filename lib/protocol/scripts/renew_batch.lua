-- A batch of renew.lua and renew_fenced.lua; see modules/batch.lua.
local function renew(KEYS, ARGV)
  -- include renew.lua
end
local function renew_fenced(KEYS, ARGV)
  -- include renew_fenced.lua
end
-- include modules/names.lua
-- include modules/batch.lua

-- Returns true if it lengthened the key's life (N1). GT came with Redis 7, like acl_check_cmd.
local function extend(key, ttl)
  if redis.acl_check_cmd then return redis.pcall('PEXPIRE', key, ttl, 'GT') == 1 end
  local left = tonumber(redis.pcall('PTTL', key))
  return left and left < tonumber(ttl) and redis.pcall('PEXPIRE', key, ttl) == 1
end

local keys, arguments, layout = KEYS, ARGV, ARGV[#ARGV]
local count, replies = #layout / 3, {}
local second, values = count, #keys < 2 * count and read_locks(count)
local varies, before, _, is_fenced = not is_uniform(layout), item_layout(layout, 1)
for item = 1, count do
  if varies then before, _, is_fenced = item_layout(layout, item) end
  if is_fenced then
    second = second + 1
    replies[item] = run_alone(renew_fenced, layout, item, keys[second])
  elseif values[item] ~= arguments[item] or not extend(keys[item], arguments[before + 1]) then
    replies[item] = run_alone(renew, layout, item)
  end
end
return batch_reply(replies, count, 1)
