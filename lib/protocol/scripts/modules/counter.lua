-- The fence counter of a lock (F1).

-- A counter must be below this, since Lua's integers end at 2^53.
local counter_max = 9007199254740991
-- A counter lasts a week, plus the time by which it is ahead of the clock (F4).
local counter_seconds = '604800'

-- Returns the counter, or nil and an error reply. Call it before any write.
local function read_counter(key)
  local value = key and redis.pcall('GET', key) or 0
  local stored = tonumber(value)
  if stored and stored % 1 == 0 and stored < counter_max then return stored end
  if type(value) == 'table' and not string.find(value.err, 'WRONGTYPE') then return nil, value end
  return nil, redis.error_reply('ERR ' .. key .. ' is no counter')
end

-- Raises the counter to `fence`, or without one to a new fence, and returns it. `time` is in
-- microseconds.
local function raise_counter(key, stored, time, fence)
  local hint = tonumber(time)
  if not fence and hint > stored then  -- the usual case, which needs no formatting
    redis.call('SET', key, time, 'EX', counter_seconds)
    return hint
  end
  local raised = fence and math.max(fence, stored) or stored + 1
  local seconds, ahead = counter_seconds, raised - hint
  if ahead > 0 then
    seconds = string.format('%.0f', seconds + math.ceil(ahead / 86400000000) * 86400)
  end
  redis.call('SET', key, string.format('%.0f', raised), 'EX', seconds)
  return raised
end
