-- True if a new fence may be published for other entries to inherit (E4). `now` is in ms.
--
-- A granted fence is at most 7 s behind (F1). A lower one has a low hint behind it. Its client may
-- die before the correction, and a client with a good hint would not correct it.
local function is_recent(fence, now) return fence >= (now - 7000) * 1000 end
