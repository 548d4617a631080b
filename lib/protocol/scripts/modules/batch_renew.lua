-- For a batch of renewals: returns true if it lengthened the key's life (N1). GT came with Redis 7,
-- like acl_check_cmd.
local function extend(key, ttl)
  if redis.acl_check_cmd then return redis.pcall('PEXPIRE', key, ttl, 'GT') == 1 end
  local left = tonumber(redis.pcall('PTTL', key))
  return left and left < tonumber(ttl) and redis.pcall('PEXPIRE', key, ttl) == 1
end
