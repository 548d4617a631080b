-- Acquires or refills a plain lock.
-- KEYS: the lock. ARGV: token, ttl, handed, options (modules/request.lua).
-- Returns 1, or a refusal: {holder, ms left or -1}. A hash adds: 1 if a flag would help, 2 if
-- waiting would deadlock, else 0; the free slots; the token in the requested slot; some owners.
-- include modules/names.lua
if redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then return 1 end

local asked = {key = KEYS[1], token = ARGV[1], ttl = ARGV[2], handed = ARGV[3],
  options = ARGV[4] or ''}
-- include modules/request.lua
-- include modules/take_string.lua
local held = redis.pcall('GET', KEYS[1])
if not held.err then return take_string(asked, held) or 1 end

-- include modules/clock.lua
-- include modules/index_format.lua
-- include modules/hash.lua
-- include modules/permits.lua
-- include modules/admission.lua
-- include modules/take_hash.lua
return take_hash(asked) or 1
