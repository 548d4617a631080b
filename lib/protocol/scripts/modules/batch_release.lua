-- For a batch of releases: deletes the keys of a run of items with one command.
local function delete_items(first, last, replies)
  if first > last then return end
  local deleted, seen = redis.pcall('DEL', unpack(KEYS, first, last)), {}
  if deleted == last - first + 1 then return end
  for item = first, last do
    if type(deleted) == 'table' then
      replies[item] = deleted
    elseif seen[KEYS[item]] then
      replies[item] = {0, 0}  -- the same token again: its key is gone
    end
    seen[KEYS[item]] = true
  end
end
