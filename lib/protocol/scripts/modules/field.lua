-- Returns a holder's field in a hash, from the word for it in a request. A '.' in that word stands
-- for the base of the token, so that the items of a batch can share their arguments.
local function field_of(token, word)
  return string.byte(word) == BYTE_OF_DOT and  -- \
    string.sub(token, 1, BASE_DIGITS) .. string.sub(word, 2) or word
end
