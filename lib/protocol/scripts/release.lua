-- Releases a plain lock or a plain writer's flag, or any holder by its token (R4).
-- KEYS: the lock; to count the waiters, the queue. ARGV: token, window, elapsed, options
-- (modules/queue.lua); with IGNORES_STALE_KEY, also '' and the lease's TTL. It reserves the lock if
-- there is a window, and wakes waiters if there is an elapsed time. With the queue and only a token,
-- it does both, and the elapsed time is 0.
-- Returns the number of waiters if it deleted a holder, else {another holder or 0, that number}.
-- include modules/names.lua
local held = redis.pcall('GET', KEYS[1])
local queued = KEYS[2] and redis.pcall('LLEN', KEYS[2]) or 0
-- The short path is for a release that finds no waiter, unless it reserves the lock in any case.
if held == ARGV[1] and queued == 0 and
  (not ARGV[2] or ARGV[2] == '0' or (ARGV[3] or '') ~= '') then
  redis.call('DEL', KEYS[1])
  return 0
end
queued = tonumber(queued) or 0

-- include modules/clock.lua
-- include modules/request.lua
-- include modules/queue.lua
-- include modules/release_string.lua
local asked = release_request(KEYS, ARGV)
if type(held) ~= 'table' then return release_string(asked, held, queued) end

-- include modules/index_format.lua
-- include modules/hash.lua
-- include modules/permits.lua
-- include modules/admission.lua
-- include modules/wake_hash.lua
-- include modules/release_hash.lua
return release_hash(asked, queued)
