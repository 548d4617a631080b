// transfer UUID FROM TO AMOUNT: moves money once, by the recipe of docs/data.md, and prints "paid"
// or "declined". After a failure, run it again with the SAME UUID. It needs the tables of
// schema.sql with the UPDATE privilege on both, REDLOCK_NODES, and libpq's variables (PGHOST etc.).
//
//     c++ -std=c++20 transfer.cc -o transfer $(pkg-config --cflags --libs redlock libpq)

#include <libpq-fe.h>
#include <redlock/redlock.h>

#include <charconv>
#include <cstdint>
#include <cstdio>
#include <limits>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

using namespace std::chrono_literals;

namespace {

// One connection. Errors and warnings throw, and closing the connection rolls its transaction back.
class database {
 public:
  struct reply {
    bool affected_one_row;
    std::vector<std::string> row;  // the first one, or empty
  };

  database() {
    if (PQstatus(connection_.get()) != CONNECTION_OK) fail();
    PQsetNoticeReceiver(connection_.get(), keep_warning, &warning_);
  }
  database(const database&) = delete;
  database& operator=(const database&) = delete;

  reply run(const char* sql, const std::vector<std::string>& parameters = {}) {
    std::vector<const char*> values;
    values.reserve(parameters.size());
    for (const std::string& parameter : parameters) values.push_back(parameter.c_str());
    const std::unique_ptr<PGresult, decltype(&PQclear)> result(
        PQexecParams(connection_.get(), sql, static_cast<int>(values.size()), nullptr,
                     values.data(), nullptr, nullptr, 0),
        PQclear);
    const ExecStatusType status = PQresultStatus(result.get());
    if (status != PGRES_COMMAND_OK && status != PGRES_TUPLES_OK) fail();
    // A cancelled wait for a synchronous standby looks like a success, except for its warning.
    if (!warning_.empty()) throw std::runtime_error(std::exchange(warning_, {}));
    reply found{std::string(PQcmdTuples(result.get())) == "1", {}};
    if (PQntuples(result.get()) == 0) return found;
    for (int column = 0; column < PQnfields(result.get()); ++column) {
      found.row.emplace_back(PQgetvalue(result.get(), 0, column));
    }
    return found;
  }

 private:
  [[noreturn]] void fail() { throw std::runtime_error(PQerrorMessage(connection_.get())); }

  static void keep_warning(void* warning, const PGresult* notice) {
    const char* severity = PQresultErrorField(notice, PG_DIAG_SEVERITY_NONLOCALIZED);
    if (severity != nullptr && std::string_view(severity) == "WARNING") {
      *static_cast<std::string*>(warning) = PQresultErrorMessage(notice);
    }
  }

  std::string warning_;
  std::unique_ptr<PGconn, decltype(&PQfinish)> connection_{PQconnectdb(""), PQfinish};
};

struct account_row {
  std::int64_t id;
  std::int64_t balance;
  std::string version;
};

std::int64_t integer(const std::string& text) {
  std::int64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc{} || *end != '\0') throw std::invalid_argument("not an integer: " + text);
  return value;
}

account_row read_account(database& db, std::int64_t id) {
  const std::string name = std::to_string(id);
  const auto row = db.run("SELECT balance, version FROM account WHERE id = $1", {name}).row;
  if (row.empty()) throw std::invalid_argument("no such account: " + name);
  return {id, integer(row[0]), row[1]};
}

// Returns false if the account has changed since it was read.
bool update(database& db, const account_row& row) {
  const char* sql =
      "UPDATE account SET balance = $2, version = version + 1 WHERE id = $1 AND version = $3";
  return db.run(sql, {std::to_string(row.id), std::to_string(row.balance), row.version})
      .affected_one_row;
}

// Stores the outcome and both accounts, or nothing.
void record(database& db, const std::string& operation, const std::string& outcome,
            account_row first, account_row second) {
  if (first.id > second.id) std::swap(first, second);  // avoids deadlocks
  db.run("BEGIN");
  db.run("SET LOCAL idle_in_transaction_session_timeout = '10s'");
  const char* insert = "INSERT INTO operation VALUES ($1, $2) ON CONFLICT (id) DO NOTHING";
  const bool is_new = db.run(insert, {operation, outcome}).affected_one_row;
  db.run(is_new && update(db, first) && update(db, second) ? "COMMIT" : "ROLLBACK");
}

// Reads, decides, and records the outcome unless another writer comes first.
void try_transfer(database& db, const std::string& operation, std::int64_t from_id,
                  std::int64_t to_id, std::int64_t amount) {
  account_row from = read_account(db, from_id);
  account_row to = read_account(db, to_id);

  // Slow work goes here. It may run again, so it must have no outside effects.
  const bool fits =
      from.balance >= amount && to.balance <= std::numeric_limits<std::int64_t>::max() - amount;
  if (fits) {
    from.balance -= amount;
    to.balance += amount;
  }

  // Write a refusal too: only the write shows that the reads were current.
  record(db, operation, fits ? "paid" : "declined", from, to);
}

// Unlike a SELECT, this waits until a synchronous standby has the outcome too.
std::optional<std::string> recorded_outcome(database& db, const std::string& operation) {
  const char* report = "UPDATE operation SET outcome = outcome WHERE id = $1 RETURNING outcome";
  const auto row = db.run(report, {operation}).row;
  return row.empty() ? std::nullopt : std::optional(row[0]);
}

// Returns the recorded outcome, which an earlier attempt may have decided.
std::string transfer(const std::string& operation, std::int64_t from_id, std::int64_t to_id,
                     std::int64_t amount) {
  if (from_id == to_id) throw std::invalid_argument("the accounts must differ");
  if (amount <= 0) throw std::invalid_argument("the amount must be positive");
  redlock::lock_manager locks(redlock::options::from_environment());
  database db;
  const std::vector names{"account/" + std::to_string(from_id), "account/" + std::to_string(to_id)};

  auto outcome = recorded_outcome(db, operation);  // A repeated request needs no lock.
  for (int attempt = 0; !outcome && attempt < 10; ++attempt) {
    // The lock only saves retries, so nothing needs to check held(). max_hold frees it for other
    // workers if the database falls silent, and their ten waits together outlast that.
    const auto lease = locks.acquire(names, {.wait = 3s, .max_hold = 20s, .give_up_after = 3s});
    if (lease) {
      try_transfer(db, operation, from_id, to_id, amount);
    } else if (lease.error() == redlock::errc::no_quorum) {
      // This is safe ONLY IF every writer of these rows follows the recipe, no reader relies on
      // the lock, and the work has no outside effect and needs no fence. Otherwise, throw.
      std::fprintf(stderr, "going on without the lock: %s\n", lease.error().message().c_str());
      try_transfer(db, operation, from_id, to_id, amount);
    } else if (lease.error() == redlock::errc::held_by_other) {
      std::fprintf(stderr, "%s\n", lease.error().message().c_str());  // It costs this attempt.
    } else {
      throw std::runtime_error(lease.error().message());
    }
    outcome = recorded_outcome(db, operation);
  }
  if (!outcome) throw std::runtime_error("the accounts stayed busy for ten attempts");
  return *outcome;
}

}  // namespace

int main(int argc, char** argv) {
  try {
    if (argc != 5) throw std::invalid_argument("usage: transfer UUID FROM TO AMOUNT");
    std::puts(transfer(argv[1], integer(argv[2]), integer(argv[3]), integer(argv[4])).c_str());
    return 0;
  } catch (const std::invalid_argument& error) {
    std::fprintf(stderr, "%s\n", error.what());
    return 64;
  } catch (const std::exception& error) {
    std::fprintf(stderr, "the outcome is unknown: %s\n", error.what());
    return 75;
  }
}
