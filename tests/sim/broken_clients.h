// Plants bugs in the output of an operation, to show that safety_checker notices them. Only the
// checker sees the change. The mutants in tests/mutants break the real client.

#ifndef REDLOCK_TESTS_SIM_BROKEN_CLIENTS_H
#define REDLOCK_TESTS_SIM_BROKEN_CLIENTS_H

#include "sim/safety_checker.h"

namespace redlock::sim {

// Changes `out` into the output of a client that breaks the rule of the profile's `only_check`.
void break_output(const fault_profile& p, operation_output& out);

}  // namespace redlock::sim

#endif  // REDLOCK_TESTS_SIM_BROKEN_CLIENTS_H
