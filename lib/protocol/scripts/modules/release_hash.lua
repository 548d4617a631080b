-- Releasing a lock that is a hash (E4, E5). Needs release_string.lua and
-- wake_hash.lua.

-- Deletes the entries, flags and reservations of the request's token. Returns a deleted holder.
local function delete_own_entries(lock, request)
  local released
  local flags = has_option(request, KEEPS_FLAG) and {} or lock.flags
  for _, entries in ipairs({lock.holders, flags, lock.reservations}) do
    for _, entry in pairs(entries) do
      if is_released_by(entry.token, request.token) or
        (entry.mode == 'f' and entry.token == '~' .. request.token) then
        delete_entry(lock, entry)
        if entry.mode ~= 'f' then released = later_of(released, entry) end
      end
    end
  end
  if released then refresh(lock, released.owner) end
  return released
end

-- A release by token does not know the owner, which is part of the field.
local function load_by_base(lock, base)
  if lock.is_complete or lock.holders[base] then return end
  local all, find = redis.call('HGETALL', lock.key), string.find
  for i = 1, #all, 2 do
    if #all[i] > BASE_DIGITS and find(all[i], base, 1, true) == 1 and not find(all[i], '^#') then
      return load_value(lock, all[i], all[i + 1])
    end
  end
end

-- Returns nil unless the entry is a permit.
local function slot_of(entry)  -- \
  return entry and #entry.mode > NON_PERMIT_LENGTH and tonumber(entry.field) or nil  -- \
end

-- If a writer held the lock without this node, the entries here hold no quorum (W3).
local function has_stale_holders(lock, request, released)
  if released or not has_option(request, IGNORES_STALE_KEY) or  -- \
    has_option(request, IS_BY_TOKEN) then return false end
  for _, entry in pairs(lock.holders) do
    if is_new_key(request, entry.deadline - lock.now) then return false end
  end
  return next(lock.holders) and not is_holding(lock, owner_of(request.field))
end

local function wake_after_hash_release(lock, request, released)
  if not released then withhold_token(request) end
  withdraw_reservations(lock, base_of(request.token))
  if has_stale_holders(lock, request, released) then return hand_over_string(request, false) end
  local waiting = hand_over_hash(lock, request, slot_of(released))
  local is_awaited = lock.reservations['~'] or lock.reservations['~r'] or
    (has_option(request, OVERTOOK) and not released)
  return is_awaited and math.max(waiting, 1) or waiting
end

-- `waiting` is the length of the queue. Returns the script's reply.
local function release_hash(request, waiting)
  local lock = open_lock(request, true)
  if has_option(request, IS_BY_TOKEN) then load_by_base(lock, request.field) end
  local released = delete_own_entries(lock, request)
  if lock.has_foreign then
    waiting = 0  -- no waiter could enter
  elseif has_option(request, PROMPTS_WAITER) then
    if released and waiting > 0 then pcall(prompt_first_in, lock, request) end
  elseif request.elapsed ~= '' then
    local is_ok, count = pcall(wake_after_hash_release, lock, request, released)
    waiting = is_ok and count or 0
  elseif released and request.handed ~= '' and (slot_of(released) or not next(lock.holders)) then
    -- Reserves a permit's slot, or the whole lock after its last holder.
    local field = reservation_field(slot_of(released) and released.mode or 'w', released.field)
    put_entry(lock, field, request.window, 'f', '~' .. request.token)
  end
  save_lock(lock)
  local _, holder = next(lock.holders)
  return released and waiting or {holder and shortened(holder.token) or 0, waiting}
end
