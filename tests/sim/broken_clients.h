// Plants bugs in the output of an operation, to show that safety_checker notices them. Only the
// checker sees the changed output. For bugs in the real client, see the mutants in tests/mutants.

#ifndef REDLOCK_TESTS_SIM_BROKEN_CLIENTS_H
#define REDLOCK_TESTS_SIM_BROKEN_CLIENTS_H

#include "sim/safety_checker.h"

namespace redlock::sim {

// Changes `out` so that it breaks the check that the knob `only_check` selects.
void break_output(const fault_profile& p, operation_output& out);

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_BROKEN_CLIENTS_H
