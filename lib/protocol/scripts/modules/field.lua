-- Returns a holder's field in a hash, from the word for it in a request. A '.' in that word stands
-- for the base of the token, so that the items of a batch can share their arguments.
local function field_of(token, word)
  return string.byte(word) == 46 and string.sub(token, 1, 32) .. string.sub(word, 2) or word
end
