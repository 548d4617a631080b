-- Writes the promotion record: since when a server has had an identity (D7).
-- KEYS[1] the record, "identity ms"; ARGV[1] the identity.
-- Returns the age of the record in ms by the node's clock, rounded down; 0 for a new record.
local clock = redis.call('TIME')
local now = clock[1] * 1000 + math.floor(clock[2] / 1000)
local record = redis.pcall('GET', KEYS[1])
local identity, since = string.match(type(record) == 'string' and record or '', '^(.*) (%d+)$')
if identity == ARGV[1] and tonumber(since) <= now then return math.max(now - since - 1, 0) end
redis.call('SET', KEYS[1], ARGV[1] .. string.format(' %.0f', now))
return 0
