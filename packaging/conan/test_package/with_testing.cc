// Takes a lock on nodes in memory, which runs the scripts in the test library's Lua.

#include <redlock/testing.h>

int main() {
  redlock::testing::cluster nodes(3);
  redlock::lock_manager locks(nodes.options());
  const auto lease = locks.acquire("resource");
  return lease ? 0 : 1;
}
