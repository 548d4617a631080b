-- Gives a marker a new identity, and keeps its time (V11).
-- KEYS[1] the marker and KEYS[2] the proposal, both "run_id master_replid epoch ms".
-- ARGV[1] the new identity; ARGV[2] and ARGV[3] the marker's epoch and time; ARGV[4] the deadline.
-- Returns 1 if it has done so, else 0.
local clock = redis.call('TIME')
if clock[1] * 1000 + math.floor(clock[2] / 1000) > tonumber(ARGV[4]) then return 0 end
local value = redis.pcall('GET', KEYS[1])
local run_id, epoch, since =
  string.match(type(value) == 'string' and value or '', '^(%S+) %S+ (%d+) (%d+)$')
if run_id ~= string.match(ARGV[1], '^%S*') or epoch ~= ARGV[2] or since ~= ARGV[3] then return 0 end
redis.call('SET', KEYS[1], ARGV[1] .. ' ' .. since)
redis.call('DEL', KEYS[2])
return 1
