// Each of these uses one part of the API once, with random choices, and checks what it sees. Those
// that take the manager by value let go of it early, so that it can be destroyed under them.

#ifndef REDLOCK_THREADS_ACTORS_H
#define REDLOCK_THREADS_ACTORS_H

#include <memory>

#include "trial.h"

namespace redlock::threads {

void use_a_lease(trial& r, std::shared_ptr<lock_manager> locks);
void use_a_crowd(trial& r, std::shared_ptr<lock_manager> locks);
void use_an_election(trial& r, std::shared_ptr<lock_manager> locks);
void use_asio(trial& r, std::shared_ptr<lock_manager> locks);
void use_a_mutex(trial& r, lock_manager& locks);
void use_with(trial& r, lock_manager& locks);
void use_the_c_api(trial& r);  // with a manager of its own

}  // namespace redlock::threads

#endif  // REDLOCK_THREADS_ACTORS_H
