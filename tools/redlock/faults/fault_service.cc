// A request is the text of a fault, or asks for the sandbox's shape. The reply to that has the
// number of masters, the seconds of their two guards, and the routes, separated by spaces.

#include "faults/fault_service.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <sstream>
#include <stdexcept>
#include <utility>

#include "exit_code.h"
#include "faults/fault_injector.h"
#include "output/text.h"

namespace redlock::tool {
namespace {

constexpr const char* shape_request = "shape";

std::string answer_with(fault_injector& injector, const std::string& request) {
  if (request == shape_request) {
    const sandbox_shape s = injector.shape();
    return fmt::format("{} {} {} {}", s.masters, s.guard.count(), s.loss_guard.count(),
                       fmt::join(s.routes, " "));
  }
  try {
    return injector.apply(fault_in(request));
  } catch (const std::invalid_argument& why) {
    throw failed(exit_code::usage, printable(why.what()));
  }
}

}  // namespace

std::string inject_into_sandbox(const fault& f) { return ask_sandbox(fault_text(f)); }

sandbox_shape shape_of_sandbox() {
  std::istringstream reply(ask_sandbox(shape_request));
  sandbox_shape s;
  unsigned guard_seconds = 0;
  unsigned loss_guard_seconds = 0;
  if (!(reply >> s.masters >> guard_seconds >> loss_guard_seconds) || s.masters == 0) {
    throw failed(exit_code::internal, "the sandbox's reply is malformed");
  }
  s.guard = std::chrono::seconds{guard_seconds};
  s.loss_guard = std::chrono::seconds{loss_guard_seconds};
  for (std::string route; reply >> route;) s.routes.push_back(route);
  return s;
}

fault_service::fault_service(const std::filesystem::path& directory, std::deque<server>& servers,
                             std::optional<standalone_options> standalone)
    : thread_(&fault_service::serve, this, control_socket(directory), std::ref(servers),
              standalone) {}

fault_service::~fault_service() {
  is_ending_ = true;
  wake_.set();
  thread_.join();
}

void fault_service::serve(control_socket socket, std::deque<server>& servers,
                          std::optional<standalone_options> standalone) noexcept {
  fault_injector injector(servers, standalone, is_ending_);
  while (!is_ending_) {
    for (server& s : servers) s.notice_end();
    socket.serve(wake_.fd(), [&](const std::string& r) { return answer_with(injector, r); });
    wake_.reset();
  }
}

}  // namespace redlock::tool
