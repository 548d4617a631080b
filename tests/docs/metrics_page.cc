// Prints the library's table of metrics, for metrics_test.py.

#include <cstdio>

#include "redlock/detail/prometheus_families.h"

int main() {
  std::puts(redlock::detail::prometheus_text(redlock::detail::families_of({}, {})).c_str());
}
