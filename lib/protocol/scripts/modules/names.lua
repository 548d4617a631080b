-- The names of the letters and lengths that the scripts share with the client.
--
-- embed.sh replaces each name in capitals by its value, so a name costs a server nothing.
-- tests/protocol/script_names_test.cc compares the values with the client's.

-- A request's options are a string of these letters.
--
-- Of an acquire:
local SETS_FLAG = 'f'  -- If readers or permits refuse it, it keeps further ones out (E3).
local IGNORES_FLAGS = 'i'  -- It may enter although another waiter has set a flag.
local HAS_TURN = 't'  -- It may take a reserved lock (W4). Of a release: its acquire could.
local FLAGS_FOR_NEXT = 'n'  -- It sets a flag for the next waiter, which wants another mode (E5).
local REENTERS_ONLY = 'o'  -- It succeeds only if its owner already holds the lock (E6).
local IS_UNQUEUED = 'u'  -- Its client waits, but in no queue.
-- A pattern for the two options that rule out the short path for an uncontended entry.
local FLAGS_FOR_NEXT_OR_REENTERS_ONLY = '[no]'
-- Of a release:
local IS_BY_TOKEN = 'a'  -- Its client has only a token, and does not know the kind of lock.
local IGNORES_STALE_KEY = 's'  -- It wakes a waiter even if the key has another token (W3).
local OVERTOOK = 'v'  -- Its lease got ahead of a woken waiter, so it wakes no other (W13).
local PROMPTS_WAITER = 'b'  -- It is a rollback, and only tells the first waiter to poll (W9).
local KEEPS_FLAG = 'k'  -- Its client still waits, so its flag stays (E3).
local MAY_HAVE_OTHER_SLOTS = 'e'  -- An earlier attempt may have left another permit (R4).
-- Of a leave:
local PASSES_NO_TURN = 't'  -- The waiter was granted, perhaps without this node.

-- How a waiter joins the queue. With '', it goes to the back, or keeps its place.
local JOIN_IF_WAITERS = '0'  -- It joins only if others wait.
local RETURNS_TURN = '1'  -- It goes to the front, and gives back its reservation (W7).
local JOIN_FRONT = '2'  -- It goes to the front.

-- A token starts with its base, and so does a queue entry. The field of a reader, a writer or a
-- writer's flag is the base and then the owner, if there is one. The fields of permits, other flags
-- and reservations are shorter than a base.
local BASE_DIGITS = 32
local OWNER_START = 33
-- A permit's field is the number of its slot in the semaphore.
local PERMIT_FIELD_MAX = 2

-- A mode is one letter: 'w' for a writer, 'r' for a reader, or 'f' for a flag or a reservation.
-- Only a semaphore's mode is longer: 'p' and then its number of permits.
local NON_PERMIT_LENGTH = 1
local PERMITS_START = 2

-- A release reserves the lock for this many ms (W2).
local RESERVED_MS = '100'

-- A reply has at most this much of a value, since another program's may be of any length.
local TOKEN_BYTES_MAX = 512

-- The results of string.byte().
local BYTE_OF_DOT = 46
local BYTE_OF_ZERO = 48
