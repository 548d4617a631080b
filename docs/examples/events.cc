// Logs node and lease events with spdlog.

#include <redlock/redlock.h>
#include <spdlog/spdlog.h>

#include <cstdio>

namespace {

spdlog::level::level_enum level_of(const redlock::event& e) {
  if (e.kind == redlock::event_kind::lost) return spdlog::level::err;
  if (e.is_warning()) return spdlog::level::warn;
  return e.kind == redlock::event_kind::node_up ? spdlog::level::info : spdlog::level::debug;
}

}  // namespace

int main() {
  spdlog::set_level(spdlog::level::debug);
  redlock::options options = redlock::options::from_environment();
  options.on_event = [](const redlock::event& e) {
    spdlog::log(level_of(e), "{} {}", redlock::to_string(e.kind), e.message());
  };
  redlock::lock_manager locks(std::move(options));

  const auto lease = locks.acquire("report/daily");
  if (!lease) {
    std::fprintf(stderr, "not acquired: %s\n", lease.error().message().c_str());
    return 69;
  }
  return 0;
}
