-- Requests and their tokens. A request is a table with some of these fields:
--
--   key      the lock
--   token    "base.attempt@client"
--   ttl      in ms
--   handed   the token of the ended lease that woke this client, or '' (T2)
--   field    the client's field in a hash: its base and owner, or a permit's slot
--   mode     'w' for a writer, 'r' for a reader, 'p10' for one of 10 permits
--   options  letters, which names.lua explains

local function has_option(request, letter)
  return string.find(request.options, letter, 1, true) ~= nil
end

-- Of a token, a field or a queue entry.
local function base_of(text) return string.sub(text, 1, BASE_DIGITS) end

local function shortened(value) return string.sub(value, 1, TOKEN_BYTES_MAX) end

local function is_earlier_attempt(token, than)
  if base_of(token) ~= base_of(than) then return false end
  local first, second = string.match(token, '^%x+%.(%d+)@'), string.match(than, '^%x+%.(%d+)@')
  return first and second and tonumber(first) < tonumber(second)
end

-- True if releasing `token` deletes `stored` (R4).
local function is_released_by(stored, token)
  return stored == token or is_earlier_attempt(stored, token)
end

-- A reservation in a hash is for the whole lock ('~'), for readers ('~r') or for a permit's slot
-- ('~p10:3').
local function reservation_field(mode, slot)
  if mode == 'w' then return '~' end
  if mode == 'r' then return '~r' end
  return '~' .. mode .. ':' .. (type(slot) == 'number' and string.format('%d', slot) or slot)
end
