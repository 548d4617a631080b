-- The hash of a free lock, with its first entry (E1). The caller sets the key's TTL. Needs
-- recency.lua.
local function create_hash(key, field, value, mode, fence, now)
  -- A permit's summary is its mode.
  local summary = mode == 'w' and '+' or mode == 'r' and '-' or mode
  if fence and is_recent(fence, now) then summary = summary .. string.format('%.0f', fence) end
  if summary == '-' then return redis.call('HSET', key, field, value) end
  redis.call('HSET', key, field, value, '!', summary)
end
