-- Releasing and handing over a lock whose key is a string or missing (R4, W2). Needs clock.lua and
-- queue.lua. Each path starts with a write that a server out of memory allows.

local new_key_ms = 200

-- Several waiters need a hash, so that the first to arrive does not use up the others' turn.
local function reserve_free_key(request, woken)
  redis.call('DEL', request.key)
  if #woken == 1 then
    local token = woken[1].channel == '0' and woken[1].base .. '.0@' or request.handed
    return redis.call('SET', request.key, '~' .. token, 'PX', request.window)
  end
  local start = string.format('%.0f f ', node_time() + request.window)
  for field, bases in pairs(reservations_for(woken)) do
    redis.call('HSET', request.key, '!', '+', field, start .. bases)
    redis.call('PEXPIRE', request.key, request.window)
  end
end

-- Returns the number of waiters including those it woke, or 0 if it woke none.
local function hand_over_string(request, is_free)
  if not is_free or request.handed == '' then request.window = '0' end
  local woken = wake_waiters(request)
  if #woken == 0 then return 0 end
  if request.window ~= '0' then reserve_free_key(request, woken) end
  return #woken + redis.call('LLEN', request.queue)
end

-- True if a key with `ms_left` may belong to an attempt under way, whose rollback or release will
-- reach the first waiter (W3). Its age is only known if its TTL is the releaser's, but with any TTL
-- this holds for a short time only.
local function is_new_key(request, ms_left)
  return ms_left > math.max(request.ttl - new_key_ms, 0) and ms_left <= request.ttl
end

-- `other` is the value of the key, if it has one that the release did not delete.
local function wake_after_string_release(request, other, waiting)
  local is_reserved = other and string.find(other, '^~%x+%.%d+@')  -- '~' and a token
  if is_reserved and not has_option(request, HAS_TURN) or  -- \
    other and has_option(request, OVERTOOK) then
    return waiting + 1  -- a woken waiter is on its way (W13)
  elseif other and not has_option(request, IGNORES_STALE_KEY) then
    return waiting
  elseif other and not is_reserved and
    is_new_key(request, tonumber(redis.pcall('PTTL', request.key)) or 0) then
    return waiting
  end
  -- A broken queue costs a turn, and not the release.
  local is_ok, count = pcall(hand_over_string, request, not other)
  return is_ok and count or 0
end

-- Hands over the token's attempt 0, which no key carries. The woken waiter then takes none of the
-- releaser's other keys, so a key that the release finds missing was really lost (R7).
local function withhold_token(request)
  request.handed = string.gsub(request.handed, '%.%d+@', '.0@', 1)
end

-- `waiting` is the length of the queue. Returns the script's reply.
local function release_string(request, value, waiting)
  local is_ours = value and (is_released_by(value, request.token) or value == '~' .. request.token)
  if is_ours then redis.call('DEL', request.key) end
  if has_option(request, PROMPTS_WAITER) then
    if is_ours and waiting > 0 then pcall(prompt_first, request) end
  elseif request.elapsed ~= '' then
    if not is_ours then withhold_token(request) end
    waiting = wake_after_string_release(request, not is_ours and value, waiting)
  elseif is_ours and request.handed ~= '' then
    redis.call('SET', request.key, '~' .. request.token, 'PX', request.window)
  end
  return is_ours and waiting or {value and shortened(value) or 0, waiting}
end

-- From the arguments of both release scripts.
local function release_request(keys, arguments)
  if keys[2] and not arguments[2] then arguments = {arguments[1], RESERVED_MS, '0'} end
  local token, window = arguments[1], tonumber(arguments[2] or 0) and arguments[2] or '0'
  return {key = keys[1], queue = keys[2], token = token, handed = window == '0' and '' or token,
    window = window, elapsed = arguments[3] or '', options = arguments[4] or '',
    field = base_of(token), ttl = tonumber(arguments[6] or 0)}
end
