-- Decides whether a request may enter a hash (E3, E5, E7). Needs hash.lua and permits.lua.

local flag_ttl = 500
-- One flag is enough to stop newcomers. The others cover for a writer that gives up.
local writer_flags_max = 4
local named_owners_max = 8

local function is_holding(lock, owner)
  if owner == '' then return false end
  for _, entry in pairs(lock.holders) do
    if entry.owner == owner then return true end
  end
end

local function later_of(entry, other)
  return entry and entry.deadline >= other.deadline and entry or other
end

local function conflicting_holder(lock, mode, owner)
  -- A writer shares the lock only with its own owner, so it stands for all holders.
  if mode == 'w' and not find_writer(lock) then load_other_holder(lock, owner) end
  local found
  for _, entry in pairs(lock.holders) do
    local is_other = owner == '' or entry.owner ~= owner
    if is_other and (entry.mode ~= mode or mode == 'w') then found = later_of(found, entry) end
  end
  return found
end

-- All waiting readers share one flag, and so do the waiters of a semaphore.
local function flag_field(request)
  return request.mode == 'w' and request.field or '?' .. request.mode
end

local function blocking_flag(lock, request)
  if request.mode == 'w' or has_option(request, IGNORES_FLAGS) then return nil end
  local owner, own = owner_of(request.field), lock.flags[flag_field(request)]
  -- Readers and permits that both wait must not keep each other out of a free lock.
  local yields_to_writers_only = own and not next(lock.holders)
  local found
  for field, flag in pairs(lock.flags) do
    local is_other = flag ~= own and (owner == '' or flag.owner ~= owner)
    -- Only a writer's flag has a field as long as a base.
    if is_other and (#field >= BASE_DIGITS or not yields_to_writers_only) then
      found = later_of(found, flag)
    end
  end
  return found
end

local function is_reserved_for(field, mode) return string.match(field, '^~(%w*)') == mode end

-- A waiter that cannot queue is never woken, so its flag gives it a turn.
local function blocking_reservation(lock, request)
  if has_option(request, HAS_TURN) then return nil end
  if has_option(request, IS_UNQUEUED) and lock.flags[flag_field(request)] then return nil end
  for field, reservation in pairs(lock.reservations) do
    if not is_reserved_for(field, request.mode) then return reservation end
  end
end

-- Returns a 1 for each free slot and a 0 for each other, and when the next one is due.
local function free_slots(lock, mode)
  local digits, next_end = {}, math.huge
  for slot = 1, tonumber(string.sub(mode, PERMITS_START)) do digits[slot] = '1' end
  for _, entries in ipairs({lock.holders, lock.reservations}) do
    for field, entry in pairs(entries) do
      -- A permit's field is its slot, and the field of its reservation ends with that.
      local slot = tonumber(#field <= PERMIT_FIELD_MAX and field or  -- \
        string.match(field, '%d+$') or 0)
      if digits[slot] then digits[slot], next_end = '0', math.min(next_end, entry.deadline) end
    end
  end
  return table.concat(digits), next_end
end

-- If the request names no slot, any free one will do.
local function slot_obstacle(lock, request)
  local taken = lock.holders[request.field] or not has_option(request, HAS_TURN) and
    lock.reservations[reservation_field(request.mode, request.field)]
  if not taken and #request.field <= PERMIT_FIELD_MAX then return nil end
  return permit_obstacle(taken, free_slots(lock, request.mode))
end

local function describe_holder(holder, mode)
  if #holder.mode == NON_PERMIT_LENGTH or #mode == NON_PERMIT_LENGTH then return holder.token end
  return 'others, as a semaphore of ' .. string.sub(holder.mode, PERMITS_START) ..  -- \
    ' permits, not ' ..
    string.sub(mode, PERMITS_START)
end

local function describe_flag(flag)
  if #flag.field < BASE_DIGITS then return 'others, and another kind of lock is next' end
  return 'others, and ' .. (string.match(flag.token, '@(.*)$') or '') .. ' waits to write'
end

-- Returns nil if the request may enter. Otherwise {text, deadline}, with `is_shared` if more
-- holders could join those in its way.
local function find_obstacle(lock, request)
  local owner = owner_of(request.field)
  local holder = conflicting_holder(lock, request.mode, owner)
  if holder then
    return {text = describe_holder(holder, request.mode), deadline = holder.deadline,
      is_shared = not find_writer(lock)}
  end
  if is_holding(lock, owner) then return nil end
  local reservation = blocking_reservation(lock, request)
  if reservation then return {text = '~', deadline = reservation.deadline} end
  local flag = blocking_flag(lock, request)
  if flag then return {text = describe_flag(flag), deadline = flag.deadline} end
  return #request.mode > NON_PERMIT_LENGTH and slot_obstacle(lock, request) or nil
end

-- True if `owner` and another holder would each wait for the other.
local function would_deadlock(lock, owner)
  if not is_holding(lock, owner) then return false end
  for _, flag in pairs(lock.flags) do
    if flag.owner ~= owner and is_holding(lock, flag.owner) then return true end
  end
end

-- False if other waiters already keep newcomers out on this one's behalf.
local function needs_flag(lock, request)
  local existing = lock.flags[flag_field(request)]
  if existing then return base_of(existing.token) == base_of(request.token) end
  if request.mode ~= 'w' or is_holding(lock, owner_of(request.field)) then return true end
  local count = 0
  for field in pairs(lock.flags) do count = count + (#field >= BASE_DIGITS and 1 or 0) end
  return count < writer_flags_max
end

local function set_flag(lock, request)
  -- A server out of memory still refuses properly.
  pcall(put_entry, lock, flag_field(request), flag_ttl, 'f', request.token)
end

-- Takes a woken waiter out of the reservations that name it. Returns a true value if any did.
local function withdraw_reservations(lock, base)
  local was_named
  for field, reservation in pairs(lock.reservations) do
    local bases = reservation.token
    local from, to = string.find(bases, '~' .. base, 1, true)
    local others = from and string.sub(bases, 1, from - 1) .. string.sub(bases, to + 1)
    if others == '' then
      delete_entry(lock, reservation)
    elseif others then
      pcall(put_entry, lock, field, reservation.deadline - lock.now, 'f', others)
    end
    was_named = was_named or from
  end
  return was_named
end

-- Appends some holders' owners to a reply, and `own` in any case if it holds the lock (E6).
local function name_owners(reply, lock, own)
  local last, named = #reply + named_owners_max, {[''] = true, [own] = true}
  if is_holding(lock, own) then reply[#reply + 1] = own end
  for _, entry in pairs(lock.holders) do
    if #reply < last and not named[entry.owner] then
      named[entry.owner], reply[#reply + 1] = true, entry.owner
    end
  end
  return reply
end
