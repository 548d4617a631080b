#include "bench/contention/bare_quorum.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <stdexcept>

namespace redlock::bench {

bare_quorum::bare_quorum(const std::vector<std::uint16_t>& ports) {
  for (const std::uint16_t port : ports) {
    nodes_.push_back({.socket = live::bare_connection(port)});
    polls_.push_back({.fd = nodes_.back().socket.fd(), .events = POLLIN, .revents = 0});
  }
}

void bare_quorum::write(std::string_view command) {
  for (connection& c : nodes_) {
    c.socket.write(command);
    ++c.pending;
  }
}

bool bare_quorum::majority_says(std::string_view yes) {
  const std::size_t majority = nodes_.size() / 2 + 1;
  count votes;
  for (;;) {
    wait_for_replies();
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      if (polls_[i].revents != 0) read(nodes_[i], yes, votes);
    }
    if (votes.yes >= majority) return true;
    if (votes.no > nodes_.size() - majority) return false;
  }
}

void bare_quorum::await_all() {
  count votes;
  while (std::any_of(nodes_.begin(), nodes_.end(), [](auto& c) { return c.pending > 0; })) {
    wait_for_replies();
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      if (polls_[i].revents != 0) read(nodes_[i], {}, votes);
    }
  }
}

void bare_quorum::wait_for_replies() {
  int ready = -1;
  do {
    ready = ::poll(polls_.data(), polls_.size(), static_cast<int>(live::patience.count()));
  } while (ready < 0 && errno == EINTR);
  if (ready <= 0) throw std::runtime_error("the nodes do not answer");
}

// Of several replies, the last one is that to the last command; those before it come late.
void bare_quorum::read(connection& c, std::string_view yes, count& votes) {
  std::array<char, 4096> bytes;
  c.in += c.socket.read_some(bytes);
  std::size_t start = 0;
  for (std::size_t end = 0; (end = c.in.find("\r\n", start)) != std::string::npos;) {
    const std::string_view line = std::string_view(c.in).substr(start, end - start);
    if (line.starts_with('-')) throw std::runtime_error("a node answered " + std::string(line));
    if (c.pending == 0) throw std::runtime_error("a node answered what was not asked");
    if (--c.pending == 0) ++(line == yes ? votes.yes : votes.no);
    start = end + 2;
  }
  c.in.erase(0, start);
}

}  // namespace redlock::bench
