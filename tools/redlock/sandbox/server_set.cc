// Every wait polls, and looks for signals in between.

#include "sandbox/server_set.h"

#include <fmt/format.h>

#include <chrono>
#include <stdexcept>
#include <utility>

#include "diagnostics/each_node.h"
#include "exit_code.h"
#include "output/text.h"

namespace redlock::tool {
namespace {

constexpr auto start_patience = std::chrono::seconds{30};
constexpr auto start_pause = std::chrono::milliseconds{10};
constexpr int ports_per_server = 20;

[[noreturn]] void give_up(const server& s, const char* goal, const std::string& error = {}) {
  const std::string log = s.last_words();
  if (log.contains(">>> 'cluster-port")) {  // a directive that it does not know
    throw failed(exit_code::unavailable,
                 "the server is too old: --cluster needs Redis 7.0 or later");
  }
  throw failed(exit_code::unavailable,
               fmt::format("the server on {} does not {}{}; its log ends:\n{}", s.address(), goal,
                           error.empty() ? "" : " (" + printable(error) + ")", log));
}

}  // namespace

server_set::server_set(std::string program_path, std::filesystem::path directory,
                       signal_queue& signals)
    : program_path_(std::move(program_path)), directory_(std::move(directory)), signals_(signals) {}

std::vector<const server*> server_set::start(const std::vector<server_role>& roles) {
  const std::size_t first = servers_.size();
  for (const server_role& role : roles) {
    servers_.emplace_back(program_path_, directory_ / std::to_string(servers_.size() + 1), role);
  }
  std::vector<const server*> started;
  for (std::size_t i = first; i < servers_.size(); ++i) {
    await_ready(servers_[i]);
    started.push_back(&servers_[i]);
  }
  return started;
}

void server_set::await_ready(server& s) {
  int ports_tried = 1;
  await(s, "come up", [&] {
    if (s.is_ready()) return true;
    s.notice_end();
    if (s.is_running()) return false;
    // Most likely somebody else was given its port meanwhile.
    if (++ports_tried > ports_per_server) give_up(s, "come up");
    s.start_elsewhere();
    return false;
  });
}

void server_set::await(const server& s, const char* goal, const std::function<bool()>& is_done) {
  const auto deadline = std::chrono::steady_clock::now() + start_patience;
  for (std::string error;; signals_.wait(-1, start_pause)) {
    try {
      if (is_done()) return;
    } catch (const failed&) {
      throw;
    } catch (const std::runtime_error& why) {
      error = why.what();
    }
    if (const auto signal = signals_.next_terminating()) throw start_interrupted{*signal};
    if (std::chrono::steady_clock::now() > deadline) give_up(s, goal, error);
  }
}

void server_set::sleep_for(std::chrono::nanoseconds time) {
  const auto end = std::chrono::steady_clock::now() + time;
  while (std::chrono::steady_clock::now() < end) {
    signals_.wait(-1, end - std::chrono::steady_clock::now());
    if (const auto signal = signals_.next_terminating()) throw start_interrupted{*signal};
  }
}

void server_set::await_success(const server& s, const detail::words& command) {
  await(s, "accept its set-up", [&] {
    s.ask(command);
    return true;
  });
}

void server_set::await_replication(const server& replica) {
  await(replica, "follow its master", [&] {
    return fields_of(replica.ask({"INFO", "replication"}))["master_link_status"] == "up";
  });
}

void server_set::disconnect() noexcept {
  for (server& s : servers_) s.disconnect();
}

void server_set::notice_ends() noexcept {
  for (server& s : servers_) s.notice_end();
}

}  // namespace redlock::tool
