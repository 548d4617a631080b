-- Acquires or refills a plain lock, and raises its counter.
-- KEYS: the lock, the counter. ARGV: as in acquire.lua; the time; the retention in seconds; for a
-- refill, the lease's fence.
-- Returns the counter, or a refusal as in acquire.lua. Without a counter it equals acquire.lua, so
-- a batch needs only this script.
-- include modules/names.lua
-- include modules/counter.lua
local counter, bad_counter = read_counter(KEYS[2])
if not counter then return bad_counter end
local function grant(lock_ms)
  if not KEYS[2] then return 1 end
  return raise_counter(KEYS[2], counter, lock_ms or redis.call('PTTL', KEYS[1]), unpack(ARGV, 5))
end
if redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then return grant(ARGV[2]) end

local asked = {key = KEYS[1], token = ARGV[1], ttl = ARGV[2], handed = ARGV[3],
  options = ARGV[4] or ''}
-- include modules/request.lua
-- include modules/take_string.lua
local held = redis.pcall('GET', KEYS[1])
if not held.err then return take_string(asked, held) or grant() end

-- include modules/clock.lua
-- include modules/index_format.lua
-- include modules/hash.lua
-- include modules/permits.lua
-- include modules/admission.lua
-- include modules/take_hash.lua
return take_hash(asked) or grant()
