-- A batch of release.lua; see modules/batch.lua.
local function release(KEYS, ARGV)
  -- include release.lua
end
-- include modules/batch.lua

local function has_no_queues(count)
  return #KEYS == count or may_call('EXISTS', KEYS[count + 1]) and
    redis.pcall('EXISTS', unpack(KEYS, count + 1)) == 0
end

-- Deletes the keys of a run of items with one command.
local function delete_items(first, last, replies)
  if first > last then return end
  local result = redis.pcall('DEL', unpack(KEYS, first, last))
  if type(result) ~= 'table' then return end
  for item = first, last do replies[item] = result end
end

local keys, arguments, layout = KEYS, ARGV, ARGV[#ARGV]
local count, replies = #layout / 3, {}
local values, is_uncontended = read_locks(count), has_no_queues(count)
local second, first, touched = count, 1, {}
for item = 1, count do
  local before, length, has_queue = item_layout(layout, item)
  if has_queue then second = second + 1 end
  local key, queue = keys[item], has_queue and keys[second] or nil
  -- An earlier item with this key may have changed its value.
  local only_deletes = values[item] == arguments[item] and not touched[key] and
    (length == 0 or length > 1 and arguments[before + 2] ~= '') and
    (is_uncontended or not queue or redis.pcall('LLEN', queue) == 0)
  touched[key] = true
  if not only_deletes then
    delete_items(first, item - 1, replies)
    first, replies[item] = item + 1, run_alone(release, layout, item, queue)
  end
end
delete_items(first, count, replies)
return batch_reply(replies, count, 0)
