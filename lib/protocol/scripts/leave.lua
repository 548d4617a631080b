-- Leaves the queue, and passes on the turn of a waiter that was woken or in the way (W8, W9).
-- KEYS: the lock, the queue. ARGV: the queue entry, window, handed (modules/queue.lua);
-- PASSES_NO_TURN or ''.
-- Returns 1.
-- include modules/names.lua
local was_queued = redis.call('LREM', KEYS[2], '1', ARGV[1]) > 0
local held = redis.pcall('GET', KEYS[1])
local is_granted = ARGV[4] == PASSES_NO_TURN
if type(held) ~= 'table' and (is_granted or was_queued and held) then return 1 end

-- include modules/clock.lua
-- include modules/request.lua
-- include modules/queue.lua
-- include modules/release_string.lua
local asked = {key = KEYS[1], queue = KEYS[2], window = ARGV[2], handed = ARGV[3] or '',
  elapsed = '0', field = base_of(ARGV[1]), options = ''}
if was_queued and not held then
  prompt_first(asked)
  return 1
elseif type(held) ~= 'table' then
  local reserved = held and string.match(held, '^~(%x+%.%d+@.*)$')  -- '~' and a token
  if held and not reserved and (held == '' or held ~= asked.handed) then return 1 end
  if asked.handed == '' and reserved then
    asked.handed = reserved
    -- Another client's release may still be under way, and would count taken keys as lost (R7).
    if base_of(reserved) ~= asked.field then withhold_token(asked) end
  end
  hand_over_string(asked, true)
  return 1
end

-- include modules/index_format.lua
-- include modules/hash.lua
-- include modules/permits.lua
-- include modules/admission.lua
-- include modules/wake_hash.lua
local lock = open_lock(asked)
for _, reservation in pairs(lock.reservations) do
  -- A releaser that asks this queue to wake a waiter hands its reservation over (W10).
  local token = string.match(reservation.token, '^~(' .. asked.field .. '%..*)$')
  if token then
    asked.handed = token
    delete_entry(lock, reservation)
  end
end
for field, flag in pairs(lock.flags) do
  if base_of(field) == asked.field then delete_entry(lock, flag) end  -- set by join.lua
end
withdraw_reservations(lock, asked.field)
if not is_granted or next(lock.holders) then pcall(hand_over_hash, lock, asked) end
save_lock(lock)
return 1
