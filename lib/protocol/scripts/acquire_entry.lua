-- Acquires or refills the entry of a reader, a re-entrant writer or a permit (E1).
-- KEYS: the lock; if fenced, the counter. ARGV: token, ttl, handed, options, field, mode
-- (modules/request.lua); if fenced, the time and, for a refill, the lease's fence.
-- Returns 1 or the counter, or a refusal as in acquire.lua.
-- include modules/clock.lua
-- include modules/counter.lua
local counter, bad_counter = read_counter(KEYS[2])
if not counter then return bad_counter end

-- Adds an entry that needs no check, and returns the reply. `left` is the key's TTL.
local function add_directly(key, left, token, ttl, field, mode)
  local value = string.format('%.0f %s ', node_time() + ttl, mode) .. token
  local fence = KEYS[2] and raise_counter(KEYS[2], counter, ARGV[7])
  local summary = mode == 'w' and '+' or mode == 'r' and '-' or mode
  if fence then summary = summary .. string.format('%.0f', fence) end
  if summary == '-' then
    redis.call('HSET', key, field, value)
  else
    redis.call('HSET', key, field, value, '!', summary)
  end
  if tonumber(ttl) > left then redis.call('PEXPIRE', key, ttl) end
  return fence or 1
end

local function is_open_slot(key, slot, mode)
  local values = redis.pcall('HMGET', key, '!', slot)
  return values[1] == mode and not values[2]
end

local key_left = redis.call('PTTL', KEYS[1])
if not ARGV[8] and not string.find(ARGV[4], '[no]') and
  (key_left == -2 or #ARGV[6] > 1 and is_open_slot(KEYS[1], ARGV[5], ARGV[6])) then
  return add_directly(KEYS[1], key_left, ARGV[1], ARGV[2], ARGV[5], ARGV[6])
end

local asked = {key = KEYS[1], token = ARGV[1], ttl = ARGV[2], handed = ARGV[3], options = ARGV[4],
  field = ARGV[5], mode = ARGV[6]}
-- include modules/request.lua
-- include modules/take_string.lua
-- include modules/hash.lua
-- include modules/admission.lua
-- include modules/take_hash.lua

-- Readers share a fence, and so do the writers of one owner (E4).
local function inheritable_fence(lock, request)
  if request.mode == 'r' then return lock.fence end
  for field, entry in pairs(lock.holders) do
    if entry.mode == 'w' and field ~= request.field then return lock.fence end
  end
end

-- A refill below the counter must not publish it: it may be the fence of a later holder. A reader
-- with an owner may carry the fence of that owner's writer, which other readers must not inherit.
local function assign_fence(lock, request, time, own)
  local least = (request.mode == 'r' and #request.field > 32) and counter + 1 or counter
  local publishes = not own or tonumber(own) >= least
  if not own and tonumber(lock.fence) == counter then own = lock.fence end
  local raised = raise_counter(KEYS[2], counter, time, own)
  if publishes then lock.fence = string.format('%.0f', raised) end
  return raised
end

-- HLEN comes first because errors are slow, and the key is usually a hash.
if type(redis.pcall('HLEN', asked.key)) == 'table' then
  local held = redis.pcall('GET', asked.key)
  local refusal = type(held) == 'string' and refusal_by_string(asked, held)
  if refusal then return refusal end
  if type(held) == 'string' then redis.call('DEL', asked.key) end
end
local lock = open_lock(asked)
local refusal = refusal_by_hash(lock, asked)
if refusal then return refusal end
lock.fence = inheritable_fence(lock, asked)
local reply = KEYS[2] and assign_fence(lock, asked, ARGV[7], ARGV[8]) or 1
add_holder(lock, asked)
save_lock(lock)
return reply
