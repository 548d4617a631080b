#include "bench/peer_client.h"

#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <sstream>
#include <stdexcept>

namespace redlock::bench {

peer_client::peer_client(const std::string& driver, const std::vector<std::uint16_t>& ports,
                         std::size_t in_flight)
    : driver_(driver) {
  std::array<int, 2> ends{};
  live::checked(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()), "socketpair");
  socket_ = live::descriptor(ends[0]);
  const live::descriptor theirs(ends[1]);
  const timeval limit{.tv_sec = 30, .tv_usec = 0};
  live::checked(::setsockopt(socket_.get(), SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit),
                "setsockopt");

  std::vector<std::string> words{driver, std::to_string(in_flight)};
  for (const std::uint16_t port : ports) words.push_back(std::to_string(port));
  process_.emplace(words, live::process_options{.input = theirs.get(), .output = theirs.get()});
}

void peer_client::run(stopwatch::time_point until, std::size_t /*in_flight*/,
                      std::vector<sample>& out) {
  const auto length = std::chrono::ceil<std::chrono::microseconds>(until - stopwatch::now());
  const std::string request = std::to_string(length.count()) + '\n';
  // If the driver has ended, its output says why.
  ::send(socket_.get(), request.data(), request.size(), MSG_NOSIGNAL);

  const std::string line = read_line();
  if (line.find_first_not_of("0123456789 \n") != std::string::npos) {
    throw std::runtime_error(driver_ + ": " + line.substr(0, 500));
  }
  std::istringstream numbers(line);
  for (nanoseconds::rep acquire = 0, pair = 0; numbers >> acquire >> pair;) {
    out.push_back({nanoseconds{acquire}, nanoseconds{pair}});
  }
}

double peer_client::child_time() const {
  return std::chrono::duration<double, std::micro>(process_->cpu_time()).count();
}

std::string peer_client::read_line() const {
  std::string line;
  std::array<char, 16384> buffer{};
  while (!line.ends_with('\n')) {
    const ssize_t got = ::recv(socket_.get(), buffer.data(), buffer.size(), 0);
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) throw std::runtime_error(driver_ + " did not answer");
    line.append(buffer.data(), static_cast<std::size_t>(got));
  }
  return line;
}

std::unique_ptr<peer_client> warm_peer(const std::string& driver,
                                       const std::vector<std::uint16_t>& ports,
                                       std::size_t in_flight) {
  auto peer = std::make_unique<peer_client>(driver, ports, in_flight);
  std::vector<sample> not_counted;
  peer->run(stopwatch::now() + peer_round, in_flight, not_counted);
  return peer;
}

}  // namespace redlock::bench
