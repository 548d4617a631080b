-- Writes a marker (V6). If this process has an outdated one, a client that has watched the server
-- first gets time to carry it over. Meanwhile the new marker waits as a proposal (V12).
-- KEYS[1] the marker and KEYS[2] the proposal, both "run_id master_replid epoch ms".
-- ARGV[1] the identity; ARGV[2] the wait in ms.
-- Returns 1 if the marker has this identity now, else 0.
local clock = redis.call('TIME')
local now = clock[1] * 1000 + math.floor(clock[2] / 1000)
local function read(key)
  local value = redis.pcall('GET', key)
  local identity, since = string.match(type(value) == 'string' and value or '', '^(.*) (%d+)$')
  if identity and tonumber(since) <= now then return identity, tonumber(since) end
end
local function write(key, since)
  redis.call('SET', key, ARGV[1] .. string.format(' %.0f', since))
end

local identity, since = read(KEYS[1])
if identity == ARGV[1] then return 1 end
local written = now
if identity and string.match(identity, '^%S*') == string.match(ARGV[1], '^%S*') then
  local proposed, at = read(KEYS[2])
  if proposed ~= ARGV[1] or at < since then
    write(KEYS[2], now)
    return 0
  end
  if now - at < tonumber(ARGV[2]) then return 0 end
  written = at
end
write(KEYS[1], written)
redis.call('DEL', KEYS[2])
return 1
