// sync_shim: shows how much of its AOF a server has synced. Start the server with this library in
// LD_PRELOAD.
//
// While the file `synced` exists in the server's directory, each sync takes 30 ms longer, and then
// gives that file the length that the synced file had when the sync began. No data really goes to
// the disk, since the tests crash only the process.

#include <sys/stat.h>
#include <unistd.h>

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): libc's is reserved.
extern "C" [[gnu::visibility("default")]] int fdatasync(int fd) {
  struct stat before {};
  if (::fstat(fd, &before) != 0) return -1;
  if (::access("synced", F_OK) != 0) return 0;
  ::usleep(30'000);
  return ::truncate("synced", before.st_size) == 0 || ::access("synced", F_OK) != 0 ? 0 : -1;
}
