-- One call that stands for up to 64 calls of one kind of script (B1).
--
-- KEYS: each item's lock, then the second keys of the items that have one.
-- ARGV: each item's token, then lists of further arguments, which items may share, then the layout.
-- The layout has three bytes for each item, each counted from '0': the offset of its list in base
-- 64, and its shape: twice the list's length plus the number of its second keys.

-- Returns the index in ARGV before the item's list, its length, and whether it has a second key.
local function item_layout(layout, item)
  local high, low, shape = string.byte(layout, 3 * item - 2, 3 * item)
  local second_keys = shape % 2
  return #layout / 3 + (high - BYTE_OF_ZERO) * 64 + low - BYTE_OF_ZERO,  -- \
    (shape - BYTE_OF_ZERO - second_keys) / 2, second_keys == 1
end

-- True if all items have the same list and shape, so that one item_layout() serves for all.
local function is_uniform(layout)
  return string.sub(layout, 4) == string.sub(layout, 1, -4)
end

-- Turns the results of pcall into a reply, so that an error stays with its item.
local function reply_of(is_ok, result)
  return (is_ok or type(result) == 'table') and result or {err = tostring(result)}
end

-- Runs one item through `script`, a function of KEYS and ARGV.
local function run_alone(script, layout, item, second_key)
  local before, length = item_layout(layout, item)
  local arguments = {ARGV[item], unpack(ARGV, before + 1, before + length)}
  return reply_of(pcall(script, {KEYS[item], second_key}, arguments))
end

-- Redis 7 can tell without logging a violation. Older servers get only the documented commands.
local function may_call(...)
  return redis.acl_check_cmd and select(2, pcall(redis.acl_check_cmd, ...)) == true
end

-- True if none of the keys from `first` to `last` exists. False if one does, or if the user may not
-- ask for all at once.
local function are_missing(first, last)
  return first > last or may_call('EXISTS', KEYS[first]) and
    redis.pcall('EXISTS', unpack(KEYS, first, last)) == 0
end

-- Returns the values of the first keys. Anything but a string means that the item must run alone.
local function read_keys(count)
  if may_call('MGET', KEYS[1]) then return redis.pcall('MGET', unpack(KEYS, 1, count)) end
  local values = {}
  for item = 1, count do values[item] = redis.pcall('GET', KEYS[item]) end
  return values
end

-- `replies` lacks the items whose reply is `usual`. Returns `count` if that is all of them.
-- Otherwise returns one flat list, in which an item's list follows its negated length.
local function batch_reply(replies, count, usual)
  if not next(replies) then return count end
  local all, size, type = {}, 0, type
  for item = 1, count do
    local reply = replies[item] or usual
    size = size + 1
    if type(reply) == 'table' and not reply.err then
      all[size] = -#reply
      for _, part in ipairs(reply) do size, all[size + 1] = size + 1, part end
    else
      all[size] = reply
    end
  end
  return all
end
