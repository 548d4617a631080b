// Rejects a late write with a fencing token. The first process is stopped until its lease expires,
// and a second one takes the lock and writes. When the first resumes, SQLite rejects its write.

#include <redlock/redlock.h>
#include <signal.h>
#include <sqlite3.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <stdexcept>
#include <string>

using namespace std::chrono_literals;

namespace {

// A balance, stored with the highest fence seen so far.
class account {
 public:
  explicit account(const std::string& file) {
    if (sqlite3_open(file.c_str(), &db_) != SQLITE_OK) throw std::runtime_error("no database");
    run("CREATE TABLE IF NOT EXISTS account (balance INT, fence BIGINT NOT NULL)");
    run("INSERT INTO account SELECT 0, 0 WHERE NOT EXISTS (SELECT * FROM account)");
  }
  account(const account&) = delete;
  account& operator=(const account&) = delete;
  ~account() { sqlite3_close(db_); }

  // Call before reading. Afterwards, writes with a lower fence fail.
  [[nodiscard]] bool enter(std::uint64_t fence) {
    const std::string mine = checked(fence);
    return run("UPDATE account SET fence = " + mine + " WHERE fence <= " + mine);
  }

  int balance() {
    int found = 0;
    const auto take = [](void* to, int, char** row, char**) {
      *static_cast<int*>(to) = std::atoi(row[0]);
      return 0;
    };
    sqlite3_exec(db_, "SELECT balance FROM account", take, &found, nullptr);
    return found;
  }

  [[nodiscard]] bool write(int balance, std::uint64_t fence) {
    return run("UPDATE account SET balance = " + std::to_string(balance) +
               " WHERE fence = " + checked(fence));
  }

 private:
  // Every unfenced lease has the fence 0, so accepting it would protect nothing.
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

// Adds to the balance under the lock. Returns true if the write was accepted.
bool add(const std::string& file, const char* who, int amount, bool stalls) {
  redlock::lock_manager locks(redlock::options::from_environment());
  const auto lease = locks.acquire("account/7", {.ttl = 1s, .wait = 30s, .fenced = true});
  if (!lease) throw std::runtime_error(lease.error().message());
  account to(file);
  if (!to.enter(lease->fence())) return false;
  const int before = to.balance();
  // Simulates a long pause just before the write, where held() cannot help.
  if (stalls) ::raise(SIGSTOP);
  const bool done = to.write(before + amount, lease->fence());
  std::printf("%s adds %d to %d: %s\n", who, amount, before, done ? "done" : "refused");
  std::fflush(stdout);
  return done;
}

}  // namespace

int main() {
  const std::string file =
      std::filesystem::temp_directory_path() / ("account-" + std::to_string(::getpid()) + ".db");
  const pid_t first = ::fork();
  if (first == 0) ::_exit(add(file, "the first", 100, true) ? 0 : 1);
  int status = 0;
  if (first < 0 || ::waitpid(first, &status, WUNTRACED) != first || !WIFSTOPPED(status)) return 71;
  const bool second = add(file, "the second", 200, false);  // waits for the first lease to expire
  ::kill(first, SIGCONT);
  ::waitpid(first, &status, 0);
  std::filesystem::remove(file);
  const bool was_refused = WIFEXITED(status) && WEXITSTATUS(status) == 1;
  return second && was_refused ? 0 : 1;
}
