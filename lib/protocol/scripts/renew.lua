-- renew: extends the key if it carries the token; never shortens it (N1). It writes in any
-- case, so that a replica says that it is one (D2); a server out of memory still does this write.
-- KEYS[1] the lock; ARGV token, ttl in ms.
-- 1: extended | 0: absent | holder
-- include modules/names.lua
local held = redis.call('GET', KEYS[1])
if held == ARGV[1] then
  local ttl = math.max(ARGV[2], redis.call('PTTL', KEYS[1]))
  return redis.call('PEXPIRE', KEYS[1], string.format('%.0f', ttl))
end
return held and string.sub(held, 1, TOKEN_BYTES_MAX) or 0
