/* Calls the C API from a program that the C compiler links. */

#include <redlock/redlock_c.h>
#include <stddef.h>

int main(void) {
  redlock_options* options = NULL;
  const redlock_status status = redlock_options_new(&options, NULL);
  redlock_options_free(options);
  return status == REDLOCK_OK ? 0 : 1;
}
