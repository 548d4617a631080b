-- The permits of a semaphore (E7).

-- Returns the obstacle for a request whose slot is `taken`, or that names none; nil if it has room.
-- `free` has a 1 for each free slot and a 0 for each other, and the next one is due at `next_end`.
local function permit_obstacle(taken, free, next_end)
  if string.find(free, '1', 1, true) then
    return taken and {text = taken.token, deadline = taken.deadline, free = free}
  end
  return {text = string.format('others, who have all %d permits', #free), deadline = next_end,
    slot_token = taken and taken.token}
end

-- Returns `free` and the value that sorts first, or nil. `all` alternates fields and values.
-- Arithmetic and comparisons cost a tenth of a call, but a field that is no number raises an error.
local function mark_slots(all, permits)
  local digits, first = {}, nil
  for slot = 1, permits do digits[slot] = '1' end
  for i = 1, #all, 2 do
    local field, value = all[i], all[i + 1]
    if field ~= '!' then
      local slot = field + 0
      if not digits[slot] then return nil end
      digits[slot] = '0'
      if not first or value < first then first = value end
    end
  end
  return table.concat(digits), first
end

-- Returns `free` and `next_end` of a hash whose summary is `mode`, without building its view.
-- Returns nil if the hash has anything but live permits. All deadlines have the same length, so the
-- earliest one sorts first.
local function scan_permits(key, mode, now)
  local _, free, first =
    pcall(mark_slots, redis.call('HGETALL', key), tonumber(string.sub(mode, PERMITS_START)))
  local next_end = tonumber(string.match(first or '', '^%d+') or 0)
  if next_end > now then return free, next_end end
end

-- Returns the permit in a field's `value` if it is live, and belongs to another operation than
-- `token`.
local function rival_permit(value, token, now)
  local deadline, start = string.match(value or '', '^(%d+) p%d+ ()')
  if not deadline or deadline + 0 <= now then return nil end
  local holder = string.sub(value, start)
  return string.sub(holder, 1, BASE_DIGITS) ~= string.sub(token, 1, BASE_DIGITS) and
    {token = holder, deadline = deadline + 0}
end
