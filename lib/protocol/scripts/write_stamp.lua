-- Replaces a stamp, unless another client has done so since this one read it (D10).
-- KEYS[1] the stamp, "since evicted", perhaps with a third field.
-- ARGV[1] the value that the client has read, or "" if it was no string; ARGV[2] the new fields
-- after `since`; ARGV[3] "now", "candidate" or "backdated".
-- Returns 1 if it has written the stamp, else 0.
local value = redis.pcall('GET', KEYS[1])
if (type(value) == 'string' and value or '') ~= ARGV[1] then return 0 end
local clock = redis.call('TIME')
local since = ARGV[3] == 'backdated' and 0 or clock[1] * 1000 + math.floor(clock[2] / 1000) + 1
-- The microseconds tell a candidate from a later stamp of the same millisecond.
local unique = ARGV[3] == 'candidate' and ' ' .. clock[2] or ''
redis.call('SET', KEYS[1], string.format('%.0f ', since) .. ARGV[2] .. unique)
return 1
