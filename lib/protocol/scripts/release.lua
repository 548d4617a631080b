-- Releases a plain lock or a plain writer's flag, or any holder by its token (R4).
-- KEYS: the lock; to count the waiters, the queue. ARGV: token, window, elapsed, options
-- (modules/queue.lua); with IGNORES_STALE_KEY, also '' and the lease's TTL. It reserves the lock if
-- there is a window, and wakes waiters if there is an elapsed time.
-- Returns the number of waiters if it deleted a holder, else {another holder or 0, that number}.
-- include modules/names.lua
local held = redis.pcall('GET', KEYS[1])
local queued = KEYS[2] and tonumber(redis.pcall('LLEN', KEYS[2])) or 0
-- The short path is for a release without a window, or one that would wake waiters but finds none.
if held == ARGV[1] and (not ARGV[2] or queued == 0 and ARGV[3] and ARGV[3] ~= '') then
  redis.call('DEL', KEYS[1])
  return queued
end

-- include modules/clock.lua
-- include modules/request.lua
-- include modules/queue.lua
-- include modules/release_string.lua
local asked = release_request(KEYS, ARGV)
if type(held) ~= 'table' then return release_string(asked, held, queued) end

-- include modules/index_format.lua
-- include modules/hash.lua
-- include modules/admission.lua
-- include modules/wake_hash.lua
-- include modules/release_hash.lua
return release_hash(asked, queued)
