// server_probes: tests that a node's commands do what the library's scripts rely on.

#ifndef REDLOCK_TOOLS_SERVER_PROBES_H
#define REDLOCK_TOOLS_SERVER_PROBES_H

#include <string>
#include <string_view>

#include "api/node_connection.h"
#include "diagnostics/diagnosis.h"

namespace redlock::tool {

// True for an error that any Redis can give for a while, such as OOM. It says nothing about the
// kind of server.
[[nodiscard]] bool is_about_state(std::string_view error) noexcept;

// Adds each behaviour that the node lacks to `n.deviations`, or to `n.limits` if no lock depends on
// it. `n` must already have the node's denials, failures and limits: a test that ends in an error
// which these explain is skipped. An error about the server's state goes to `n.failures`. Uses keys
// that start with `scratch_key`, and deletes them. Throws as node_connection::ask().
void probe_server(node_report& n, detail::node_connection& to, const std::string& scratch_key);

}  // namespace redlock::tool

#endif  // REDLOCK_TOOLS_SERVER_PROBES_H
