-- Acquiring a lock whose key is, or becomes, a hash. Needs admission.lua.

-- Long enough for the next waiter to poll and set its own flag.
local next_kind_flag_ttl = 250

-- The wake-up can arrive before the release that sent it has reached this node (T2).
local function delete_handed_entry(lock, request)
  for _, entry in pairs(lock.holders) do
    if entry.token == request.handed then
      delete_entry(lock, entry)
      return refresh(lock, entry.owner)
    end
  end
end

-- The refusal's kind is 1 if a flag would help, 2 if waiting would deadlock, and otherwise 0.
local function refuse(lock, request, obstacle)
  local owner, kind = owner_of(request.field), 0
  if obstacle.is_shared then kind = would_deadlock(lock, owner) and 2 or 1 end
  if kind == 1 and has_option(request, SETS_FLAG) and needs_flag(lock, request) then
    set_flag(lock, request)
  end
  save_lock(lock)
  return name_owners({shortened(obstacle.text), obstacle.deadline - lock.now, kind,
    obstacle.free or '', shortened(obstacle.slot_token or '')}, lock, owner)
end

-- Returns a refusal, or nil if the request may enter.
local function refusal_by_hash(lock, request)
  delete_handed_entry(lock, request)
  local own = lock.holders[request.field] or lock.flags[request.field]
  if own and is_earlier_attempt(request.token, own.token) then
    return refuse(lock, request, {text = own.token, deadline = own.deadline})
  end
  if own and own.mode == request.mode and base_of(own.token) == base_of(request.token) then
    return nil
  end
  if has_option(request, REENTERS_ONLY) and not is_holding(lock, owner_of(request.field)) then
    local holder = select(2, next(lock.holders)) or {token = '~', deadline = lock.now}
    return refuse(lock, request, {text = holder.token, deadline = holder.deadline})
  end
  local obstacle = find_obstacle(lock, request)
  return obstacle and refuse(lock, request, obstacle)
end

-- For a plain lock. Returns a refusal, or nil if the key now has the request's token.
local function take_hash(request)
  request.field, request.mode = base_of(request.token), 'w'
  local refusal = refusal_by_hash(open_lock(request), request)
  if not refusal then redis.call('SET', request.key, request.token, 'PX', request.ttl) end
  return refusal
end

-- If a permit's slot was reserved for another waiter by name, that waiter gets a free slot instead.
-- Without one it keeps the reservation, since the queue no longer lists it (W13).
local function displace_reservation(lock, request, reservation)
  -- A reservation with a token in place of a waiter's base names nobody.
  if string.find(reservation.token, '^~%x+%.') then return delete_entry(lock, reservation) end
  local slot = string.find(free_slots(lock, request.mode), '1', 1, true)
  if not slot then return end
  put_entry(lock, reservation_field(request.mode, slot), reservation.deadline - lock.now, 'f',
    reservation.token)
  delete_entry(lock, reservation)
end

-- Keeps only the reservations of the other readers or permits that were woken.
local function use_reservations(lock, request)
  for field, reservation in pairs(lock.reservations) do
    if not is_reserved_for(field, request.mode) then delete_entry(lock, reservation) end
  end
  local on_slot = #request.mode > NON_PERMIT_LENGTH and
    lock.reservations[reservation_field(request.mode, request.field)]
  if on_slot then displace_reservation(lock, request, on_slot) end
end

-- The flag '?' stands for the waiter of another kind that is next in the queue (E5).
local function update_flags(lock, request, is_first_holder)
  local own = lock.flags['?' .. request.mode]
  if own then delete_entry(lock, own) end
  if has_option(request, FLAGS_FOR_NEXT) then
    put_entry(lock, '?', next_kind_flag_ttl, 'f', '?')
  elseif is_first_holder and lock.flags['?'] then
    delete_entry(lock, lock.flags['?'])
  end
end

-- A repeated attempt never shortens its entry (T2).
local function add_holder(lock, request)
  local ttl, own, is_first = request.ttl, lock.holders[request.field], not next(lock.holders)
  if own and own.token == request.token then ttl = math.max(ttl, own.deadline - lock.now) end
  local is_reentry = is_holding(lock, owner_of(request.field))
  put_entry(lock, request.field, ttl, request.mode, request.token)
  withdraw_reservations(lock, base_of(request.token))
  if not is_reentry then use_reservations(lock, request) end
  update_flags(lock, request, is_first)
end
