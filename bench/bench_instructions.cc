// bench_instructions PAIRS: acquire-release pairs on the nodes in REDLOCK_NODES, 64 at a time, on
// the caller's loop. bench/report counts its instructions with Valgrind.

#include <redlock/redlock.h>
#include <uv.h>

#include <cstdio>
#include <cstdlib>
#include <deque>
#include <string>

namespace {

constexpr int in_flight = 64;

struct progress {
  long unstarted = 0;
  long unfinished = 0;
};

template <class T>
void require(const redlock::result<T>& outcome) {
  if (outcome) return;
  std::fprintf(stderr, "%s\n", outcome.error().message().c_str());
  std::abort();
}

// Runs one pair after another on its resource.
struct chain {
  void acquire() {
    if (pairs.unstarted-- <= 0) return;
    locks.acquire_async(resource).then([this](redlock::result<redlock::lease> granted) {
      require(granted);
      held = *std::move(granted);
      release();
    });
  }
  void release() {
    held.release_async().then([this](const redlock::result<void>& released) {
      require(released);
      --pairs.unfinished;
      acquire();
    });
  }

  redlock::lock_manager& locks;
  progress& pairs;
  std::string resource;
  redlock::lease held = {};
};

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) return 64;
  const long count = std::strtol(argv[1], nullptr, 10);
  progress pairs{count, count};
  redlock::options o = redlock::options::from_environment();
  o.loop = uv_default_loop();
  redlock::lock_manager locks(o);
  std::deque<chain> chains;
  for (int i = 0; i < in_flight; ++i) {
    chains.push_back({locks, pairs, "pair:" + std::to_string(i)});
    chains.back().acquire();
  }
  while (pairs.unfinished > 0) uv_run(uv_default_loop(), UV_RUN_ONCE);
  locks.close().then([](const redlock::result<void>&) {});
  uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}
