-- probe: whether this user may keep queues here: each command that they need, on a queue of no
-- lock. It leaves nothing behind. KEYS[1] the queue; ARGV[1] its hash tag, in a cluster.
-- 1
redis.call('PEXPIRE', KEYS[1], '1')
redis.call('LLEN', KEYS[1])
redis.call('LPOS', KEYS[1], '')
redis.call('LREM', KEYS[1], '0', '')
redis.call('LPUSH', KEYS[1], '')
redis.call('RPUSH', KEYS[1], '')
redis.call('PEXPIRE', KEYS[1], '1')
redis.call('LPOP', KEYS[1])
local tag = ARGV[1] or ''
redis.call(tag == '' and 'PUBLISH' or 'SPUBLISH', 'redlock-wake:' .. tag, '')
redis.call('DEL', KEYS[1])
return 1
