#include "bench/bare_client.h"

#include <sys/epoll.h>

#include <array>
#include <stdexcept>
#include <string_view>

namespace redlock::bench {

std::string load_script(live::masters& nodes, const std::string& script) {
  std::string digest;
  for (const live::redis_server& node : nodes)
    digest = node.command({"SCRIPT", "LOAD", script}).text;
  return digest;
}

bare_client::bare_client(live::masters& nodes)
    : epoll_(live::checked(::epoll_create1(EPOLL_CLOEXEC), "epoll_create1")) {
  for (const live::redis_server& node : nodes) {
    epoll_event event{};
    event.events = EPOLLIN;
    event.data.u64 = nodes_.size();
    const connection& c =
        nodes_.emplace_back(connection{.socket = live::bare_connection(node.port())});
    live::checked(::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, c.socket.fd(), &event), "epoll_ctl");
  }
}

void bare_client::run(stopwatch::time_point until, std::size_t in_flight,
                      std::vector<sample>& out) {
  while (locks_.size() < in_flight) {
    add_lock(locks_.size());
    locks_.emplace_back();
  }
  until_ = until;
  out_ = &out;
  under_way_ = in_flight;
  for (std::uint32_t i = 0; i < in_flight; ++i) next_operation(i);
  while (under_way_ > 0) turn();
}

void bare_client::next_operation(std::uint32_t which) {
  lock& l = locks_[which];
  const bool acquires = ++l.operation % 2 == 1;
  if (acquires) l.start = stopwatch::now();
  l.yes = 0;
  (acquires ? acquires_ : releases_).push_back(which);
}

void bare_client::queue_vote(std::string_view command, lock_indexes locks) {
  for (connection& c : nodes_) {
    c.out += command;
    c.lines.push_back(locks.size());
    for (const std::uint32_t index : locks) c.votes.push_back({index, locks_[index].operation});
  }
}

void bare_client::queue_unchecked(std::string_view command, std::size_t reply_lines) {
  for (connection& c : nodes_) {
    c.out += command;
    c.lines.insert(c.lines.end(), reply_lines, 0);
  }
}

void bare_client::turn() {
  queue_turn(acquires_, releases_);
  acquires_.clear();
  releases_.clear();
  for (connection& c : nodes_) {
    if (!c.out.empty()) c.out.erase(0, c.socket.write_some(c.out));
  }
  std::array<epoll_event, 32> events;
  const int count = ::epoll_wait(epoll_.get(), events.data(), events.size(), 1);
  for (int i = 0; i < count; ++i) read(nodes_[events[static_cast<std::size_t>(i)].data.u64]);
}

// Each vote is a line, `+OK` or `:1`, and in order: its end is all that has to be found.
void bare_client::read(connection& c) {
  for (const char byte : c.socket.read_some(buffer_)) {
    if (c.lines.empty()) throw std::runtime_error("a server sent an unexpected reply");
    const std::size_t count = c.lines.front();
    if (byte == '-' || (count > 0 && (byte == '0' || byte == '$'))) {
      throw std::runtime_error("a server refused");
    }
    if (byte != '\n') continue;
    for (std::size_t i = 0; i < count; ++i) {
      on_yes(c.votes.front());
      c.votes.pop_front();
    }
    c.lines.pop_front();
  }
}

void bare_client::on_yes(vote reply) {
  lock& l = locks_[reply.lock];
  if (reply.operation != l.operation || ++l.yes != nodes_.size() / 2 + 1) return;
  const stopwatch::time_point now = stopwatch::now();
  if (l.operation % 2 == 1) {
    l.acquired = now - l.start;
  } else {
    if (now >= until_) {
      --under_way_;
      return;
    }
    out_->push_back({l.acquired, now - l.start});
  }
  next_operation(reply.lock);
}

}  // namespace redlock::bench
