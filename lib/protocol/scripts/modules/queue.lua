-- The queue of a lock, and wake-ups (W2, E5). Needs request.lua.
--
-- A request that wakes waiters has these further fields:
--
--   queue    the key of the list
--   window   for how many ms to reserve the lock; '0' for not at all
--   elapsed  for how many ms the lock has been handed over without a break (W11)
--
-- Its `handed` is the token that they may take over.

local dead_waiters_max = 32
local readers_woken_max = 1024

-- An entry is "base channel" and, for a reader or a permit, the mode. The channel is '0' if the
-- waiter cannot subscribe. Such a waiter finds its reservation when it polls. In a cluster, the
-- channel starts with the lock's hash tag. Further digits behind the base are hints for people.
local function parse_waiter(entry)
  local base, channel = string.match(entry, '^(%x+) ([%w{}]+)')
  return {base = base_of(base or ''), channel = channel,
    mode = string.match(entry, ' ([rp]%d*)$') or 'w'}
end

-- If LINDEX is not allowed, every waiter looks like a writer.
local function waiter_at(queue, position)
  local entry = redis.pcall('LINDEX', queue, string.format('%d', position))
  return entry and parse_waiter(entry.err and '' or entry)
end

-- Returns nil if this user may not ask. Only Redis 7 can tell that without logging a denial, so an
-- older server is never asked.
local function count_subscribers(channel)
  local is_known, is_allowed = pcall(redis.acl_check_cmd, 'PUBSUB', 'NUMSUB', channel)
  if not is_known or not is_allowed then return nil end
  return redis.pcall('PUBSUB', 'NUMSUB', channel)[2]
end

-- Returns false if the waiter is gone. PUBLISH also counts pattern subscribers, which a
-- similar, unused channel reveals.
local function deliver(waiter, message)
  if waiter.channel == '0' then return true end
  local channel = 'redlock-wake:' .. waiter.channel
  if string.sub(waiter.channel, 1, 1) == '{' then  -- a shard channel counts exactly
    return redis.call('SPUBLISH', channel, message) > 0
  end
  local receivers = redis.call('PUBLISH', channel, message)
  if receivers == 0 then return false end
  local subscribers = count_subscribers(channel) or
    receivers - redis.call('PUBLISH', channel .. string.sub(channel, -1), '')
  return subscribers > 0
end

-- True if a waiter of another mode directly follows the next `count` waiters, or fewer, of `mode`.
local function is_other_mode_next(queue, mode, count)
  for position = 1, count do
    local waiter = waiter_at(queue, position)
    if not waiter or waiter.mode ~= mode then return waiter end
  end
end

-- Wakes the waiters of `mode` at the front, as many as there is room for. `room.slots` lists the
-- slots to offer; all are free if it is missing. Returns the waiters, each with the `field` of its
-- reservation.
local function wake_group(request, mode, room)
  -- A semaphore has room for its permits, and a writer's mode has no number.
  local count = room.slots and #room.slots or tonumber(string.sub(mode, PERMITS_START)) or 1
  if mode == 'r' then count = readers_woken_max end
  -- The wake-up says '1' if a flag is set, and '2' if a waiter of another mode is next.
  local contested = mode ~= 'w' and room.is_flagged and '1' or '0'
  if mode ~= 'w' and is_other_mode_next(request.queue, mode, count) then contested = '2' end
  local ending = string.format(' %s %s %d ', contested, request.elapsed, #request.handed) ..
    request.handed .. request.key
  local woken = {}
  for _ = 1, count + dead_waiters_max do
    local waiter = parse_waiter(redis.call('LPOP', request.queue) or '')
    if not waiter.channel then break end
    local slot = room.slots and room.slots[#woken + 1] or #woken + 1
    waiter.field = reservation_field(mode, slot)
    local can_learn = waiter.channel ~= '0' or request.window ~= '0'
    if can_learn and deliver(waiter, waiter.base .. string.format(' %d', slot) .. ending) then
      woken[#woken + 1] = waiter
    end
    if #woken == count or (waiter_at(request.queue, 0) or {}).mode ~= mode then break end
  end
  return woken
end

-- Wakes the first live waiter and those that can enter with it. `room_for(waiter)` returns nil if
-- the waiter cannot enter; without that function, the lock is free. A dead waiter is removed in
-- either case, since it would hold back those behind it.
local function wake_waiters(request, room_for)
  for _ = 1, dead_waiters_max do
    local first = waiter_at(request.queue, 0)
    if not first then break end
    local room = not room_for and {} or room_for(first)
    if room then
      local woken = wake_group(request, first.mode, room)
      if #woken > 0 or not first.channel then return woken end
    elseif not first.channel or deliver(first, '') then
      break
    else
      redis.call('LPOP', request.queue)
    end
  end
  return {}
end

-- Tells the first live waiter to poll now, if `has_room(waiter)` or there is no such function. It
-- may have taken a failed attempt's key for a holder's (W9). Returns that waiter.
local function prompt_first(request, has_room)
  for _ = 1, dead_waiters_max do
    local first = waiter_at(request.queue, 0)
    if not first or not first.channel or first.base == base_of(request.field) then return nil end
    if has_room and not has_room(first) then return nil end
    -- A prompt is '?' and then a wake-up whose four numbers are 0; see wake_group().
    if deliver(first, '?' .. first.base .. ' 0 0 0 0 ' .. request.key) then return first end
    redis.call('LPOP', request.queue)
  end
end

-- Maps the field of each reservation to its waiters, each as '~' and its base.
local function reservations_for(woken)
  local all = {}
  for _, waiter in ipairs(woken) do
    all[waiter.field] = (all[waiter.field] or '') .. '~' .. waiter.base
  end
  return all
end
