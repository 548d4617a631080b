-- Releases the entry or flag of a reader, a re-entrant writer or a permit (E4).
-- KEYS, ARGV and reply: as in release.lua, and ARGV[5] is the field.
-- include modules/names.lua
-- include modules/field.lua
-- include modules/index_format.lua

-- An earlier attempt of a permit may have left another slot (R4).
local has_one_slot = ARGV[4] == '' or not string.find(ARGV[4], MAY_HAVE_OTHER_SLOTS, 1, true)

-- Deletes the list of a reader's owner, if it names only that reader.
local function unindex_directly(key, field)
  local list = '#' .. string.sub(field, OWNER_START)
  return redis.call('HGET', key, list) ==  -- \
    index_prefix .. string.sub(field, 1, BASE_DIGITS) .. ' ' and
    redis.call('HDEL', key, list)
end

-- Deletes the entry if it is the last, or if the summary stays as it is. Returns true if it did.
-- `values` has the entry and the summary.
local function delete_directly(key, token, field, values)
  local mode, start = string.match(values[1] or '', '^%d+ ([rwp]%d*) ()')
  if not mode or string.sub(values[1], start) ~= token then return false end
  local others = redis.call('HLEN', key) - (values[2] and 2 or 1)
  if others == 0 then return redis.call('DEL', key) end
  local mark = string.match(values[2] or '-', '^%-%d*(#?)$')
  -- The summary shows readers without an index, only this semaphore's permits, or indexed readers.
  -- With an index, two of the other fields may be the index itself and this owner's list.
  local is_simple = mark == '' or (values[2] == mode and has_one_slot) or
    (mark and others > 2 and (#field == BASE_DIGITS or unindex_directly(key, field)))
  return is_simple and redis.call('HDEL', key, field)
end

local own_field = field_of(ARGV[1], ARGV[5])
local fetched = redis.pcall('HMGET', KEYS[1], own_field, '!')
local queued = KEYS[2] and tonumber(redis.pcall('LLEN', KEYS[2])) or 0
local hands_over = ARGV[2] ~= '' and (ARGV[3] == '' or queued > 0)
if not hands_over and delete_directly(KEYS[1], ARGV[1], own_field, fetched) then return queued end

-- include modules/clock.lua
-- include modules/permits.lua
-- A rollback often follows an attempt that this node has refused meanwhile.
local rival = not hands_over and has_one_slot and string.find(fetched[2] or '', '^p') and
  rival_permit(fetched[1], ARGV[1], node_time())
if rival then return {string.sub(rival.token, 1, TOKEN_BYTES_MAX), queued} end

-- include modules/request.lua
-- include modules/queue.lua
-- include modules/release_string.lua
-- include modules/hash.lua
-- include modules/admission.lua
-- include modules/wake_hash.lua
-- include modules/release_hash.lua
local asked = release_request(KEYS, ARGV)
asked.field = own_field
local held = not fetched.err and {} or redis.pcall('GET', KEYS[1])
if type(held) ~= 'table' then return release_string(asked, held, queued) end
return release_hash(asked, queued)
