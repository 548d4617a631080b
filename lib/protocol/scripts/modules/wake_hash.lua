-- Waking the waiters that a hash has room for (E5). Needs admission.lua and queue.lua.

-- A queue entry has no owner. An upgrader's flag has one, and so does an attempt under way.
local function field_of_waiter(lock, waiter)
  for _, entries in ipairs({lock.flags, lock.holders}) do
    for field in pairs(entries) do
      if #field > BASE_DIGITS and base_of(field) == waiter.base then return field end
    end
  end
  return base_of(waiter.base .. string.rep('0', BASE_DIGITS))
end

-- While others hold permits, a release offers only its own slot: another that looks free here is
-- usually held on a quorum.
local function slots_to_offer(lock, mode, released)
  local free = free_slots(lock, mode)
  local slots = {released and string.sub(free, released, released) == '1' and released or nil}
  if #slots == 1 and next(lock.holders) then return slots end
  for slot in string.gmatch(free, '()1') do
    if slot ~= released then slots[#slots + 1] = slot end
  end
  return slots
end

-- For wake_waiters(). Flags hold back no waiter once the lock is free, so the kinds take turns.
local function room_in(lock, waiter, released_slot)
  local request = {field = field_of_waiter(lock, waiter), mode = waiter.mode,
    options = next(lock.holders) and '' or IGNORES_FLAGS}
  if find_obstacle(lock, request) then return nil end
  request.options = ''
  return {is_flagged = blocking_flag(lock, request),
    slots = #waiter.mode > NON_PERMIT_LENGTH and slots_to_offer(lock, waiter.mode, released_slot)}
end

local function prompt_first_in(lock, request)
  return prompt_first(request, function(waiter) return room_in(lock, waiter) end)
end

-- Returns the number of waiters, including those woken; 0 if the first could not be woken.
local function hand_over_hash(lock, request, released_slot)
  local room
  local woken = wake_waiters(request, function(waiter)
    room = room_in(lock, waiter, released_slot)
    return room
  end)
  if room and #woken == 0 then return 0 end
  for field, bases in pairs(request.window ~= '0' and reservations_for(woken) or {}) do
    local earlier = lock.reservations[field]
    put_entry(lock, field, request.window, 'f', (earlier and earlier.token or '') .. bases)
  end
  return #woken + redis.call('LLEN', request.queue)
end
