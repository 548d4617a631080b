-- Tests whether keys of different slots reach one server (B4).
-- With several KEYS, it sets them for a few seconds and returns 1. With one, it deletes that key
-- and returns 1 if the key was there.
if #KEYS == 1 then return redis.call('DEL', KEYS[1]) end
for _, key in ipairs(KEYS) do redis.call('SET', key, '1', 'PX', '5000') end
return 1
