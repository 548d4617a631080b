-- The constants of the index of a large hash (E8).

-- With more holders, a hash gets an index.
local unindexed_max = 8
-- Index fields start like an expired reader, which every version may delete.
local index_prefix = '0 r '
