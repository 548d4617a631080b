// One server process, its directory and its configuration.

#include "sandbox/server.h"

#include <fmt/format.h>
#include <sys/wait.h>

#include <cerrno>
#include <chrono>
#include <csignal>
#include <fstream>
#include <iterator>
#include <stdexcept>
#include <utility>

#include "exit_code.h"
#include "output/text.h"
#include "process/spawn.h"
#include "sandbox/loopback.h"

namespace redlock::tool {
namespace {

constexpr std::size_t last_words_bytes = 600;
constexpr auto reply_patience = std::chrono::seconds{10};

// A word of the configuration file.
std::string quoted(const std::string& word) {
  std::string out = "\"";
  for (const char c : word) {
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  return out + '"';
}

// Everything that a server must not lose is on disk before it answers, so that it may be killed and
// started again. No rewriting of the log, which would be another process to keep track of.
constexpr const char* persistence =
    "save \"\"\n"
    "appendonly yes\n"
    "appendfsync always\n"
    "auto-aof-rewrite-percentage 0\n";
constexpr const char* no_persistence =
    "save \"\"\n"
    "appendonly no\n";

// `bind` also applies to the cluster bus.
std::string configuration(const std::filesystem::path& directory, std::uint16_t port) {
  return fmt::format(
      "bind 127.0.0.1\n"
      "port {}\n"
      "dir {}\n"
      "pidfile {}\n"
      "daemonize no\n",
      port, quoted(directory.native()), quoted((directory / "pid").native()));
}

std::string read_file(const std::filesystem::path& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

void write_file(const std::filesystem::path& path, const std::string& text) {
  std::ofstream file(path);
  file << text << std::flush;
  if (!file) throw failed(exit_code::system, "cannot write " + printable(path.native()));
}

}  // namespace

server::server(const std::string& program_path, std::filesystem::path directory, server_role role)
    : program_(prepare({program_path})), directory_(std::move(directory)), role_(std::move(role)) {
  std::filesystem::create_directory(directory_);
  program_.arguments.push_back(configuration_file().native());
  if (role_.is_sentinel) program_.arguments.emplace_back("--sentinel");
  start();
}

server::~server() { end(); }

// The process has not been waited for, so the number is still its own. Its group includes the
// children that it forks for replication.
void server::signal(int number) noexcept {
  if (is_running()) ::kill(-pid_, number);
}

void server::end() noexcept {
  signal(SIGKILL);
  while (is_running() && ::waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) {
  }
  pid_ = 0;
}

void server::kill() {
  end();
  claim_ports();
}

bool server::is_paused() const noexcept {
  siginfo_t stop{};
  return is_running() &&
         ::waitid(P_PID, static_cast<id_t>(pid_), &stop, WSTOPPED | WNOHANG | WNOWAIT) == 0 &&
         stop.si_pid == pid_;
}

bool server::claim_ports() {
  notice_end();
  if (is_running()) return true;
  claimed_port_ = reserve_port(port_);
  if (role_.has_bus) claimed_bus_port_ = reserve_port(bus_port_);
  return claimed_port_ && (!role_.has_bus || claimed_bus_port_);
}

void server::start() {
  port_ = free_port();
  std::string text = configuration(directory_, port_);
  if (!role_.is_sentinel) text += role_.keeps_data ? persistence : no_persistence;
  if (role_.has_bus) {
    bus_port_ = free_port();
    text += fmt::format("cluster-port {}\n", bus_port_);
  }
  write_file(configuration_file(), text + role_.settings);
  start_again();
}

void server::start_again() {
  pid_ = spawn(program_,
               {.own = belonging::session, .death_signal = SIGKILL, .output = log().native()});
}

void server::start_elsewhere() {
  // Redis 8.12 refuses a bus without TLS unless it has this setting, which older servers reject.
  // The bus listens only on loopback.
  const std::string protection = "cluster-bus-port-protected-mode";
  if (!role_.settings.contains(protection) && read_file(log()).contains(protection)) {
    role_.settings += protection + " no\n";
  }
  start();
}

bool server::is_ready() const { return is_running() && answers(port_, pid_); }

protocol::reply server::ask(const detail::words& command) const {
  if (!connection_) {
    options o;
    o.nodes = {endpoint(address())};
    o.connect_timeout = reply_patience;
    connection_.emplace(o, 0);
  }
  protocol::reply said = std::move(connection_->ask({command}).front());
  if (said.is == protocol::reply::type::error) throw std::runtime_error(said.text);
  return said;
}

void server::notice_end() noexcept {
  if (is_running() && ::waitpid(pid_, nullptr, WNOHANG) == pid_) pid_ = 0;
}

std::string server::address() const { return fmt::format("127.0.0.1:{}", port_); }

std::string server::last_words() const {
  std::string text = read_file(log());
  if (text.size() > last_words_bytes) {
    text.erase(0, text.size() - last_words_bytes);
    text.erase(0, text.find('\n') + 1);
  }
  return text;
}

}  // namespace redlock::tool
