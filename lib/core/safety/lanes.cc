#include "core/safety/lanes.h"

#include "core/safety/types.h"
#include "util/check.h"

namespace redlock::core {
namespace {

// The number and hash tag of each lane's slots. They were chosen so that a lane's slots rarely
// share a master, and the load is even (docs/internals/storage.md).
constexpr hash_slot slot_table[lane_count][slots_per_lane] = {
    {{973, "{q56}"}, {8599, "{b4k}"}, {15380, "{g09}"}},
    {{1000, "{19w}"}, {8768, "{k94}"}, {15327, "{p6b}"}},
    {{3924, "{743}"}, {7979, "{g8j}"}, {11290, "{g9j}"}},
    {{2367, "{62k}"}, {7070, "{35m}"}, {12076, "{w7q}"}},
    {{2223, "{l5c}"}, {6840, "{29w}"}, {12153, "{n2b}"}},
    {{194, "{710}"}, {9609, "{k3r}"}, {15823, "{p23}"}},
    {{4258, "{288}"}, {10864, "{v8b}"}, {13294, "{l2t}"}},
    {{5067, "{j43}"}, {9849, "{q61}"}, {13837, "{50k}"}},
    {{1059, "{b7l}"}, {8379, "{v72}"}, {15666, "{36s}"}},
    {{1297, "{364}"}, {8901, "{b5h}"}, {16267, "{519}"}},
    {{4724, "{83q}"}, {10359, "{85t}"}, {14157, "{w74}"}},
    {{4558, "{358}"}, {10137, "{k3c}"}, {13679, "{h4s}"}},
    {{3670, "{39h}"}, {7928, "{k26}"}, {11130, "{p6g}"}},
    {{3452, "{h2g}"}, {7385, "{j14}"}, {12265, "{k5t}"}},
    {{1997, "{596}"}, {5931, "{c4g}"}, {14924, "{x0w}"}},
    {{5003, "{f1b}"}, {9739, "{b06}"}, {13075, "{c7l}"}},
    {{614, "{77v}"}, {9241, "{14z}"}, {15729, "{01w}"}},
    {{3973, "{j9d}"}, {7809, "{94b}"}, {11656, "{39w}"}},
    {{1735, "{373}"}, {6605, "{02x}"}, {14273, "{956}"}},
    {{3027, "{m8r}"}, {6188, "{29b}"}, {13502, "{s22}"}},
    {{1895, "{x4x}"}, {6690, "{332}"}, {14471, "{02r}"}},
    {{623, "{41h}"}, {9165, "{s7p}"}, {16100, "{37t}"}},
    {{1742, "{885}"}, {8538, "{04h}"}, {15084, "{10j}"}},
    {{2769, "{x79}"}, {6109, "{p2d}"}, {12840, "{992}"}},
    {{2959, "{n0w}"}, {6353, "{55b}"}, {13089, "{05b}"}},
    {{104, "{c7v}"}, {10788, "{n81}"}, {14773, "{49z}"}},
    {{2532, "{v9g}"}, {5771, "{d6t}"}, {12363, "{21l}"}},
    {{5140, "{x5z}"}, {9815, "{42c}"}, {12588, "{k77}"}},
    {{1446, "{p3n}"}, {5692, "{k2v}"}, {14583, "{48h}"}},
    {{4569, "{19g}"}, {10781, "{t3t}"}, {13425, "{r6l}"}},
    {{3389, "{t0f}"}, {7197, "{w6q}"}, {12240, "{56q}"}},
    {{3943, "{805}"}, {7810, "{667}"}, {11094, "{f6h}"}},
};

}  // namespace

// Multiplies the hash by a constant, and takes the top five bits of the product. The low bits of
// FNV-1a would spread names badly, since they do not depend on the high bits of each byte.
lane_id lane_of(std::string_view resource) noexcept {
  return static_cast<lane_id>(hash_of(resource) * 0x9e3779b97f4a7c15U >> 59);
}

std::vector<hash_slot> voting_slots(std::size_t votes) {
  util::check(votes == 1 || votes == slots_per_lane);
  std::vector<hash_slot> slots;
  for (std::size_t lane = 0; lane < lane_count; ++lane) {
    for (std::size_t i = 0; i < slots_per_lane; ++i) {
      if (votes > 1 || i == lane % slots_per_lane) slots.push_back(slot_table[lane][i]);
    }
  }
  return slots;
}

}  // namespace redlock::core
