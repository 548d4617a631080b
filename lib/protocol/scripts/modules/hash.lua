-- Reads and writes a lock that is a hash (E1; docs/internals/storage.md has the format), without
-- reading all of a large one (E8). Needs clock.lua, index_format.lua and request.lua.
--
-- A `lock` is a view of the hash. Its tables `holders`, `flags` and `reservations` map fields to
-- live entries, {field, owner, deadline, mode, token}. The view has all flags, reservations and
-- permits. It has a holder and a writer if there is one, and likewise one holder of the request's
-- owner and of each flag's owner.

local function owner_of(field)  -- \
  return #field > BASE_DIGITS and string.sub(field, OWNER_START) or ''  -- \
end

local function table_of(lock, entry)
  if entry.mode ~= 'f' then return lock.holders end
  return string.sub(entry.field, 1, 1) == '~' and lock.reservations or lock.flags
end

local function find_writer(lock)
  for _, entry in pairs(lock.holders) do
    if entry.mode == 'w' then return entry end
  end
end

-- Writers come first in an owner's list.
local function index_holder(lock, entry)
  if entry.owner == '' then return end
  local list = redis.call('HGET', lock.key, '#' .. entry.owner) or index_prefix
  local others, base = string.sub(list, #index_prefix + 1), base_of(entry.field) .. ' '
  local bases = entry.mode == 'w' and base .. others or others .. base
  redis.call('HSET', lock.key, '#' .. entry.owner, index_prefix .. bases)
end

local function unindex_holder(lock, field)
  local name = '#' .. owner_of(field)
  local list = redis.call('HGET', lock.key, name) or ''
  local from, to = string.find(list, base_of(field) .. ' ', 1, true)
  if not from then return end
  list = string.sub(list, 1, from - 1) .. string.sub(list, to + 1)
  redis.call('HDEL', lock.key, name)  -- first, because a server out of memory allows it
  if list ~= index_prefix then redis.call('HSET', lock.key, name, list) end
end

local function delete_entry(lock, entry)
  redis.call('HDEL', lock.key, entry.field)
  table_of(lock, entry)[entry.field] = nil
  if lock.is_indexed and entry.owner ~= '' then unindex_holder(lock, entry.field) end
  lock.has_lost_writer = lock.has_lost_writer or entry.mode == 'w'
end

-- Adds a field to the view, or deletes it if it has expired (E2).
local function load_value(lock, field, value)
  if not value then return end
  local deadline, mode, token = string.match(value, '^(%d+) (%l%d*) (.*)$')
  if not deadline then  -- another program's field
    lock.has_foreign = true
    return lock.skips_foreign or redis.call('GET', lock.key)  -- which raises WRONGTYPE
  end
  local entry = {field = field, owner = owner_of(field), deadline = tonumber(deadline),
    mode = mode, token = token}
  if entry.deadline <= lock.now then return delete_entry(lock, entry) end
  table_of(lock, entry)[field] = entry
end

-- Loads one holder of `owner`: a writer, if it has one.
local function load_owner(lock, owner)
  if not lock.is_indexed or owner == '' then return end
  for base in string.gmatch(redis.call('HGET', lock.key, '#' .. owner) or '', '(%x%x+) ') do
    local field = base .. owner
    load_value(lock, field, redis.call('HGET', lock.key, field))
    if lock.holders[field] then return end
    unindex_holder(lock, field)
  end
end

-- `reply` alternates fields and values.
local function load_reply(lock, reply)
  for i = 1, #reply, 2 do
    local field = reply[i]
    if lock.is_indexed and string.sub(field, 1, 1) == '#' then
      load_owner(lock, string.sub(field, 2))
    elseif field ~= '!' then
      load_value(lock, field, reply[i + 1])
    end
  end
end

local function load_all(lock)
  load_reply(lock, redis.call('HGETALL', lock.key))
  lock.is_complete = true
end

-- The number of fields when it was first asked for. It only decides how to read the hash.
local function size_of(lock)
  lock.size = lock.size or redis.call('HLEN', lock.key)
  return lock.size
end

-- Some servers return fewer fields than asked for, so a sample never completes the view.
local function load_sample(lock, count)
  if count > size_of(lock) then return load_all(lock) end
  load_reply(lock, redis.call('HRANDFIELD', lock.key, string.format('%d', count), 'WITHVALUES'))
end

-- Loads a holder that does not belong to `owner`, if there is one. Only the whole hash proves that
-- there is none. The loop ends at the latest when `count` exceeds the size of the hash.
local function load_other_holder(lock, owner)
  local count = 4
  while not lock.is_complete do
    for _, entry in pairs(lock.holders) do
      if owner == '' or entry.owner ~= owner then return end
    end
    load_sample(lock, count)
    count = 2 * count
  end
end

-- The field '#' names all flags and reservations, and one writer, each as "length:field".
local function load_index(lock)
  local length, from = string.match(lock.index, '^(%d+):()', #index_prefix + 1)
  while length do
    local field = string.sub(lock.index, from, from + length - 1)
    load_value(lock, field, redis.call('HGET', lock.key, field))
    load_owner(lock, owner_of(field))
    length, from = string.match(lock.index, '^(%d+):()', from + length)
  end
end

local function save_index(lock)
  local index, writer = index_prefix, find_writer(lock)
  for _, entries in ipairs({lock.flags, lock.reservations, {writer}}) do
    for _, entry in pairs(entries) do
      index = index .. string.format('%d:', #entry.field) .. entry.field
    end
  end
  if index ~= lock.index then redis.pcall('HSET', lock.key, '#', index) end
end

local function build_index_if_large(lock)
  local count = 0
  for _ in pairs(lock.holders) do count = count + 1 end
  if count <= unindexed_max then return end
  if type(redis.pcall('HSET', lock.key, '#', index_prefix)) == 'table' then return end
  for _, entry in pairs(lock.holders) do index_holder(lock, entry) end
  lock.is_indexed, lock.index = true, index_prefix
end

-- Restores the view's guarantees after deletions. The shared fence ends with the last holder, and
-- with the last writer (E4).
local function refresh(lock, owner)
  load_owner(lock, owner)
  load_other_holder(lock, '')
  if not next(lock.holders) or (lock.has_lost_writer and not find_writer(lock)) then
    lock.fence = nil
  end
end

-- A hash of readers needs no index to admit a reader or refuse a plain writer. It is read whole as
-- it outgrows unindexed_max, but not each time that a larger one is found without an index.
local function is_sample_enough(lock, request)
  if string.find(lock.summary, '^[+p]') then return false end  -- writers, waiters or permits
  -- An owner that writes or re-enters must find its other entries.
  if #request.field > BASE_DIGITS and  -- \
    (request.mode == 'w' or has_option(request, REENTERS_ONLY)) then return false end
  local size = size_of(lock)
  return size <= unindexed_max or size > 2 * unindexed_max
end

-- Raises WRONGTYPE unless the key is missing or a lock's hash. A release skips the fields of other
-- programs instead, if the hash may also have its entry.
local function open_lock(request, is_release)
  local values = redis.pcall('HMGET', request.key, '!', '#', request.field)
  -- The key may also be a string that this user cannot read.
  if values.err and string.find(values.err, 'WRONGTYPE') then redis.call('GET', request.key) end
  if values.err then redis.call('HMGET', request.key, '!') end
  local summary = values[1] or '-'
  local lock = {key = request.key, now = node_time(), summary = summary, index = values[2],
    is_indexed = values[2] and string.sub(summary, -1) == '#', is_complete = false,
    fence = string.match(summary, '^[+-](%d+)'), holders = {}, flags = {}, reservations = {},
    skips_foreign = is_release and (values[1] or values[3] or has_option(request, IS_BY_TOKEN))}
  if lock.is_indexed or is_sample_enough(lock, request) then
    load_value(lock, request.field, values[3])
    if lock.is_indexed then load_index(lock) end
    load_sample(lock, 2)  -- deletes expired entries faster than they are added
  else
    load_all(lock)
  end
  refresh(lock, owner_of(request.field))
  return lock
end

-- Never lowers the key's TTL (E1).
local function put_entry(lock, field, ttl, mode, token)
  local entry = {field = field, owner = owner_of(field), deadline = lock.now + ttl, mode = mode,
    token = token}
  redis.call('HSET', lock.key, field, string.format('%.0f %s ', entry.deadline, mode) .. token)
  local key_ttl = math.max(ttl, redis.call('PTTL', lock.key))
  redis.call('PEXPIRE', lock.key, string.format('%.0f', key_ttl))
  if lock.is_indexed and mode ~= 'f' and not lock.holders[field] then index_holder(lock, entry) end
  lock.flags[field] = nil
  table_of(lock, entry)[field] = entry
end

-- Without holders, the key lasts only as long as its flags and reservations.
local function expire_if_unheld(lock)
  if next(lock.holders) or lock.has_foreign then return end
  local last = lock.now
  for _, entry in pairs(lock.flags) do last = math.max(last, entry.deadline) end
  for _, entry in pairs(lock.reservations) do last = math.max(last, entry.deadline) end
  redis.call('PEXPIRE', lock.key, string.format('%.0f', last - lock.now))
end

-- Writes the summary and the index. Every script that keeps the hash ends with this. These writes
-- can fail only on a server out of memory, and only if the script has changed nothing.
local function save_lock(lock)
  local _, holder = next(lock.holders)
  local has_waiters = next(lock.flags) or next(lock.reservations)
  if not holder and not has_waiters then
    if not lock.has_foreign then return redis.call('DEL', lock.key) end
    redis.call('HDEL', lock.key, '#')
    return redis.call('HDEL', lock.key, '!')
  end
  local summary = (has_waiters or find_writer(lock)) and '+' or '-'
  if holder and #holder.mode > NON_PERMIT_LENGTH then
    summary = has_waiters and '+' or holder.mode
  elseif holder then
    if lock.is_complete and not lock.is_indexed then build_index_if_large(lock) end
    if lock.is_indexed then save_index(lock) end
    summary = summary .. (lock.fence or '') .. (lock.is_indexed and '#' or '')
  end
  if summary ~= lock.summary and summary == '-' then
    redis.call('HDEL', lock.key, '!')
  elseif summary ~= lock.summary then
    redis.pcall('HSET', lock.key, '!', summary)
  end
  expire_if_unheld(lock)
end
