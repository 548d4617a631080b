-- Acquiring a lock whose key is a string. Needs request.lua.

-- Returns a refusal, or nil if the request may replace `value` (T2).
local function refusal_by_string(request, value)
  local is_handed = value == request.handed and value ~= ''
  -- A reservation is '~' and a token.
  local is_our_turn = has_option(request, HAS_TURN) and string.find(value, '^~%x+%.%d+@')
  if is_handed or is_our_turn or is_earlier_attempt(value, request.token) then return nil end
  return {shortened(value), redis.call('PTTL', request.key)}
end

-- For a plain lock. Returns a refusal, or nil if the key now has the request's token.
local function take_string(request, value)
  if value == request.token then
    local ttl = math.max(request.ttl, redis.call('PTTL', request.key))
    redis.call('PEXPIRE', request.key, string.format('%.0f', ttl))
    return nil
  end
  local refusal = refusal_by_string(request, value)
  if not refusal then redis.call('SET', request.key, request.token, 'PX', request.ttl) end
  return refusal
end
