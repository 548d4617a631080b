// Adopts or releases a lock by a token that came from elsewhere.

#ifndef REDLOCK_LIB_API_TOKEN_CALLS_H
#define REDLOCK_LIB_API_TOKEN_CALLS_H

#include <memory>
#include <string>

#include "api/runtime/runtime.h"
#include "redlock/lease.h"
#include "redlock/options.h"

namespace redlock::detail {

void adopt_token(const std::shared_ptr<runtime>& rt, const std::string& resource,
                 const std::string& token, const lock_options& o, waiter<lease> w);

void release_token(const std::shared_ptr<runtime>& rt, const std::string& resource,
                   const std::string& token, waiter<void> w);

}  // namespace redlock::detail

#endif  // REDLOCK_LIB_API_TOKEN_CALLS_H
