-- Joins the queue, or keeps the waiter's place in it (W5, W6).
-- KEYS: the lock, the queue. ARGV: the queue entry (modules/queue.lua); how to join
-- (modules/names.lua); with an owner, the token and the field.
-- Returns {waiters ahead, holder or 0, ms left, bits}. Bit 1: the waiter should set a flag. Bit 2:
-- it was still in the queue. A hash adds the free slots and some owners.
-- include modules/names.lua

-- Returns the number of waiters ahead, and whether the entry was there.
local function enqueue(queue, entry, how)
  local ahead, was_there = 0, false
  if how == RETURNS_TURN or how == JOIN_FRONT then
    was_there = redis.call('LREM', queue, '1', entry) > 0
    redis.call('LPUSH', queue, entry)
  elseif how ~= JOIN_IF_WAITERS or redis.call('LLEN', queue) > 0 then
    was_there = redis.call('LPOS', queue, entry)
    ahead = was_there or redis.call('RPUSH', queue, entry) - 1
  end
  redis.call('PEXPIRE', queue, '60000')  -- Each poll renews this, so only an unused queue expires.
  return ahead, was_there
end

local place, was_queued = enqueue(KEYS[2], ARGV[1], ARGV[2])
local held, bits = redis.pcall('GET', KEYS[1]), was_queued and 2 or 0
-- Is it reserved for this polling waiter?
if held == '~' .. string.sub(ARGV[1], 1, BASE_DIGITS) .. '.0@' then
  return {enqueue(KEYS[2], ARGV[1], RETURNS_TURN), 0, 0, bits}
elseif type(held) == 'string' or (not held and place == 0) then
  return {place, held and string.sub(held, 1, TOKEN_BYTES_MAX) or 0,  -- \
    redis.call('PTTL', KEYS[1]), bits}
end

-- include modules/clock.lua
-- include modules/permits.lua

-- Returns the reply if all permits of the waiter's semaphore are held, and nothing else is there.
local function reply_if_full(key, mode)
  if redis.pcall('HGET', key, '!') ~= mode or
    redis.call('HLEN', key) <= tonumber(string.sub(mode, PERMITS_START)) then return nil end
  local now = node_time()
  local free, next_end = scan_permits(key, mode, now)
  local obstacle = free and permit_obstacle(nil, free, next_end)
  return obstacle and {place, obstacle.text, obstacle.deadline - now, bits, ''}
end

local semaphore = held and string.match(ARGV[1], ' (p%d+)$')
local refused = semaphore and reply_if_full(KEYS[1], semaphore)
if refused then return refused end

-- include modules/request.lua
-- include modules/queue.lua
local asked = {key = KEYS[1], queue = KEYS[2], token = ARGV[3] or ARGV[1], options = '',
  field = ARGV[4] or base_of(ARGV[1]), mode = parse_waiter(ARGV[1]).mode}
local yield_text, yield_ms = 'the next in the queue', 100
if not held then return {place, prompt_first(asked) and yield_text or 0, yield_ms, bits} end

-- include modules/index_format.lua
-- include modules/hash.lua
-- include modules/admission.lua
-- include modules/wake_hash.lua

-- True if the room in the lock belongs to a waiter ahead. Readers can all enter together.
local function yield_to_first(lock, request)
  local first = prompt_first_in(lock, request) or next(lock.holders) and waiter_at(request.queue, 0)
  return first and first.base ~= base_of(request.field) and
    (first.mode ~= 'r' or request.mode ~= 'r')
end

local lock, owner = open_lock(asked), owner_of(asked.field)
-- A waiter that gets no wake-up, or could not use it, trades its reservation for the first place.
if (ARGV[2] == RETURNS_TURN or parse_waiter(ARGV[1]).channel == '0') and
  withdraw_reservations(lock, base_of(ARGV[1])) then
  place, asked.options = enqueue(KEYS[2], ARGV[1], RETURNS_TURN), IGNORES_FLAGS
end
-- As in room_in(), but a lone waiter respects a flag, since that belongs to no queued waiter.
if place == 0 and not next(lock.holders) and redis.call('LLEN', KEYS[2]) > 1 then
  asked.options = IGNORES_FLAGS
end
local obstacle = find_obstacle(lock, asked)
if not is_holding(lock, owner) then
  if place > 0 and yield_to_first(lock, asked) then
    obstacle = obstacle or {text = yield_text, deadline = lock.now + yield_ms}
  end
elseif obstacle and ARGV[2] ~= JOIN_IF_WAITERS then
  -- The other waiters wait for this upgrader. Its flag tells a release who its owner is (E6).
  place = enqueue(KEYS[2], ARGV[1], RETURNS_TURN)
  set_flag(lock, asked)
end
save_lock(lock)
if not obstacle then
  return {place, 0, 0, bits, #asked.mode > NON_PERMIT_LENGTH and free_slots(lock, asked.mode) or ''}
end
local should_flag = obstacle.is_shared and needs_flag(lock, asked)
return name_owners({place, shortened(obstacle.text), obstacle.deadline - lock.now,
  should_flag and bits + 1 or bits, ''}, lock, owner)
