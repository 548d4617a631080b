-- A batch of release_entry.lua; see modules/batch.lua.
local function release_entry(KEYS, ARGV)
  -- include release_entry.lua
end
-- include modules/names.lua
-- include modules/batch.lua
-- include modules/batch_release.lua
-- include modules/field.lua

local try, find, sub = redis.pcall, string.find, string.sub

-- True if the hash has this token's entry, and no other field but its summary.
local function is_only_entry(key, token, field)
  local values = try('HMGET', key, field, '!')
  local _, before_token = find(values[1] or '', '^%d+ [rwp]%d* ')
  return before_token and sub(values[1], before_token + 1) == token and
    try('HLEN', key) == (values[2] and 2 or 1)
end

local keys, arguments, layout = KEYS, ARGV, ARGV[#ARGV]
local count, replies = #layout / 3, {}
local varies, is_uncontended = not is_uniform(layout), are_missing(count + 1, #keys)
local second, first = count, 1  -- the keys from `first` on are deleted before any item runs alone
local has_queue, reserves, field  -- of the current item
for item = 1, count do
  if varies or item == 1 then
    local before, _
    before, _, has_queue = item_layout(layout, item)
    -- The item's list is window, elapsed, options and field, as in release_entry.lua.
    reserves = arguments[before + 1] ~= '' and arguments[before + 2] == ''
    field = arguments[before + 4]
  end
  local key, token, queue = keys[item], arguments[item], nil
  if has_queue then second, queue = second + 1, keys[second + 1] end
  if reserves or queue and not is_uncontended and try('LLEN', queue) ~= 0 or
      not is_only_entry(key, token, field_of(token, field)) then
    delete_items(first, item - 1, replies)
    first, replies[item] = item + 1, run_alone(release_entry, layout, item, queue)
  end
end
delete_items(first, count, replies)
return batch_reply(replies, count, 0)
