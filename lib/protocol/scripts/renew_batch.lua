-- A batch of renew.lua and renew_fenced.lua; see modules/batch.lua.
local function renew(KEYS, ARGV)
  -- include renew.lua
end
local function renew_fenced(KEYS, ARGV)
  -- include renew_fenced.lua
end
-- include modules/names.lua
-- include modules/batch.lua
-- include modules/batch_renew.lua
-- include modules/counter.lua

local keys, arguments, layout = KEYS, ARGV, ARGV[#ARGV]
local count, replies = #layout / 3, {}
local second, values = count, read_keys(#keys)
local raised = {}  -- the counters whose value may be outdated
local varies, before, _, is_fenced = not is_uniform(layout), item_layout(layout, 1)
local life, life_ttl, life_kept  -- of a counter in ms, which most items share

-- Extends a lock whose counter equals its fence, and is not ahead of the clocks (F3). Returns the
-- fence, or nil if the item must run alone.
local function extend_fenced(item, counter_key)
  local ttl, time, kept, fence = unpack(arguments, before + 1, before + 4)
  if values[item] ~= arguments[item] or values[second] ~= fence or raised[counter_key] then
    return nil
  end
  fence = tonumber(fence)
  if not (fence and fence <= tonumber(time) and fence < counter_max) then return nil end
  if ttl ~= life_ttl or kept ~= life_kept then
    life, life_ttl, life_kept = counter_life(kept, ttl, 0) .. '000', ttl, kept
  end
  return extend(keys[item], ttl) and redis.pcall('PEXPIRE', counter_key, life) == 1 and fence
end

for item = 1, count do
  if varies then before, _, is_fenced = item_layout(layout, item) end
  if is_fenced then
    second = second + 1
    local counter_key = keys[second]
    local reply = extend_fenced(item, counter_key)
    if not reply then
      reply, raised[counter_key] = run_alone(renew_fenced, layout, item, counter_key), true
    end
    replies[item] = reply
  elseif values[item] ~= arguments[item] or not extend(keys[item], arguments[before + 1]) then
    replies[item] = run_alone(renew, layout, item)
  end
end
return batch_reply(replies, count, 1)
