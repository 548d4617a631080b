-- Releases the entry or flag of a reader, a re-entrant writer or a permit (E4).
-- KEYS, ARGV and reply: as in release.lua, and ARGV[5] is the field.

-- Deletes the entry if that changes neither the summary nor the index. Returns true if it did.
-- `values` has the entry and the summary.
local function delete_directly(key, token, field, values)
  local mode, stored = string.match(values[1] or '', '^%d+ ([rwp]%d*) (.*)$')
  if stored ~= token then return false end
  local summary = values[2] or '-'
  local others = redis.call('HLEN', key) - (values[2] and 2 or 1)
  if others == 0 then return redis.call('DEL', key) end
  -- An earlier attempt of a permit may have left another slot (R4).
  local is_simple = summary == mode and string.find(token, '^%x+%.1@') or
    string.find(summary, '^%-%d*$') or (#field == 32 and others > 1 and string.find(summary, '^%-'))
  return is_simple and redis.call('HDEL', key, field)
end

local fetched = redis.pcall('HMGET', KEYS[1], ARGV[5], '!')
local queued = KEYS[2] and tonumber(redis.pcall('LLEN', KEYS[2])) or 0
local hands_over = ARGV[2] ~= '' and (ARGV[3] == '' or queued > 0)
if not hands_over and delete_directly(KEYS[1], ARGV[1], ARGV[5], fetched) then return queued end

-- include modules/clock.lua
-- include modules/request.lua
-- include modules/queue.lua
-- include modules/release_string.lua
-- include modules/hash.lua
-- include modules/admission.lua
-- include modules/wake_hash.lua
-- include modules/release_hash.lua
local asked = release_request(KEYS, ARGV)
local held = not fetched.err and {} or redis.pcall('GET', KEYS[1])
if type(held) ~= 'table' then return release_string(asked, held, queued) end
return release_hash(asked, queued)
