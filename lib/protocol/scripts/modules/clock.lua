-- The node's time in milliseconds since 1970.
local function node_time()
  local clock = redis.call('TIME')
  return clock[1] * 1000 + math.floor(clock[2] / 1000)
end
