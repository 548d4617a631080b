-- The fence counter of a lock (F1).

-- Returns the counter, or nil and an error reply. Call it before any write. Lua's integers end at
-- 2^53.
local function read_counter(key)
  local value = key and redis.pcall('GET', key) or 0
  local stored = tonumber(value)
  if stored and stored % 1 == 0 and stored < 9007199254740991 then return stored end
  if type(value) == 'table' and not string.find(value.err, 'WRONGTYPE') then return nil, value end
  return nil, redis.error_reply('ERR ' .. key .. ' is no counter')
end

-- Raises the counter to `fence`, or without one to a new fence, and returns it. `time` is in
-- microseconds. The counter lasts a week, plus the time by which it is ahead (F4).
local function raise_counter(key, stored, time, fence)
  local raised = fence and math.max(fence, stored) or math.max(time, stored + 1)
  local seconds, ahead = '604800', raised - time
  if ahead > 0 then
    seconds = string.format('%.0f', seconds + math.ceil(ahead / 86400000000) * 86400)
  end
  redis.call('SET', key, string.format('%.0f', raised), 'EX', seconds)
  return raised
end
