// Asks for a lock on a node that does not exist, which uses the library and all that it links.

#include <redlock/redlock.h>

int main() {
  redlock::lock_manager locks({"unix:///nonexistent/redlock-test-package"});
  const auto lease = locks.acquire("resource");
  return !lease && lease.error().code() == redlock::errc::no_quorum ? 0 : 1;
}
