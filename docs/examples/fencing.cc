// Rejects a late write with a fencing token. The first process is stopped until its lease expires,
// and a second one takes the lock and writes. When the first resumes, SQLite rejects its write.
//
// The new value does not depend on the stored one. If yours does, see docs/data.md.

#include <redlock/redlock.h>
#include <sqlite3.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <stdexcept>
#include <string>

using namespace std::chrono_literals;

namespace {

// A credit rating, stored with the highest fence seen so far.
class account {
 public:
  explicit account(const std::string& file) {
    if (sqlite3_open(file.c_str(), &db_) != SQLITE_OK) throw std::runtime_error("no database");
    run("CREATE TABLE IF NOT EXISTS account (rating INT, fence BIGINT NOT NULL)");
    run("INSERT INTO account SELECT 0, 0 WHERE NOT EXISTS (SELECT * FROM account)");
  }
  account(const account&) = delete;
  account& operator=(const account&) = delete;
  ~account() { sqlite3_close(db_); }

  // Returns false if a later holder has written.
  [[nodiscard]] bool write(int rating, std::uint64_t fence) {
    const std::string mine = checked(fence);
    return run("UPDATE account SET rating = " + std::to_string(rating) + ", fence = " + mine +
               " WHERE fence <= " + mine);
  }

 private:
  // An unfenced lease of a C program has the fence 0, so accepting it would protect nothing.
  static std::string checked(std::uint64_t fence) {
    if (fence == 0) throw std::invalid_argument("the lease has no fence: set .fenced = true");
    return std::to_string(fence);
  }

  // Returns true if the statement changed the row.
  bool run(const std::string& sql) {
    if (sqlite3_exec(db_, sql.c_str(), nullptr, nullptr, nullptr) != SQLITE_OK) {
      throw std::runtime_error(sqlite3_errmsg(db_));
    }
    return sqlite3_changes(db_) == 1;
  }
  sqlite3* db_ = nullptr;
};

// Stores a rating, which a real holder would fetch from another service under the lock. Returns
// true if the write was accepted.
bool rate(const std::string& file, const char* who, int rating, bool stalls) {
  redlock::lock_manager locks(redlock::options::from_environment());
  const auto lease =
      locks.acquire("account/7", {.ttl = 1s, .wait = 30s, .max_hold = 20s, .fenced = true});
  if (!lease) throw std::runtime_error(lease.error().message());
  account to(file);
  // Simulates a long pause just before the write, where held() cannot help.
  if (stalls) ::raise(SIGSTOP);
  const bool done = to.write(rating, lease->fence());
  std::printf("%s stores %d: %s\n", who, rating, done ? "done" : "refused");
  std::fflush(stdout);
  return done;
}

}  // namespace

int main() {
  const std::string file =
      std::filesystem::temp_directory_path() / ("account-" + std::to_string(::getpid()) + ".db");
  const pid_t first = ::fork();
  if (first == 0) ::_exit(rate(file, "the first", 100, true) ? 0 : 1);
  int status = 0;
  if (first < 0 || ::waitpid(first, &status, WUNTRACED) != first || !WIFSTOPPED(status)) return 71;
  bool second = false;
  try {
    second = rate(file, "the second", 200, false);  // waits for the first lease to expire
  } catch (const std::exception& error) {
    std::fprintf(stderr, "%s\n", error.what());  // the first process must still be resumed
  }
  ::kill(first, SIGCONT);
  ::waitpid(first, &status, 0);
  std::filesystem::remove(file);
  const bool was_refused = WIFEXITED(status) && WEXITSTATUS(status) == 1;
  return second && was_refused ? 0 : 1;
}
