// The public class: checks arguments, and hands them to the network and the time driver.
// Of the library's internals it may use only inline and virtual functions: a shared library hides
// the rest.

#include <algorithm>
#include <list>
#include <random>
#include <vector>

#include "api/config/bounds.h"
#include "api/lease/lease_state.h"
#include "api/runtime/virtual_platform.h"
#include "redlock/testing.h"
#include "testing/cluster_network.h"

namespace redlock::detail {

struct cluster_access {
  static const runtime& runtime_of(const lock_manager& locks) { return *locks.runtime_; }
  static const runtime& runtime_of(const lease& held) { return *held.state_->rt(); }

  // A second handle, which does not release the lease when it is destroyed.
  struct borrowed_lease {
    explicit borrowed_lease(const lease& from) : handle(from.state_) {}
    explicit borrowed_lease(const std::weak_ptr<lease_state>& from) : handle(from.lock()) {}
    ~borrowed_lease() { handle.state_.reset(); }
    lease handle;
  };
};

}  // namespace redlock::detail

namespace redlock::testing {
namespace {

using detail::cluster_access;

void require(bool holds, const char* message) {
  if (!holds) throw lock_error({errc::invalid_argument, message});
}

void require_within_a_day(const char* name, nanoseconds time) {
  detail::check_duration(name, time, {nanoseconds{0}}, {std::chrono::hours{24}}).value();
}

// The event loop of one manager. Its options::platform keeps the driver and the network alive.
class cluster_loop final : public memory_loop {
 public:
  // The clock at virtual time 0. It is far beyond any machine's uptime, so that a deadline shows
  // which clock it came from.
  static constexpr platform::time_point origin{std::chrono::years{50}};

  cluster_loop(time_driver& time, cluster_network& network, std::size_t client)
      : time_(time), network_(network), client_(client), random_(client) {}

  [[nodiscard]] std::size_t client() const noexcept { return client_; }

  platform::time_point now() const noexcept override { return origin + time_.now(); }
  std::chrono::system_clock::time_point wall_now() const noexcept override {
    using wall = std::chrono::system_clock;
    return wall::time_point(std::chrono::floor<wall::duration>(network_.wall_time()));
  }
  void fill_random(std::span<std::uint64_t> words) noexcept override {
    for (std::uint64_t& word : words) word = random_();
  }

  void defer(platform::job user_code) override { time_.defer(client_, std::move(user_code)); }
  void wait(const std::function<bool()>& done, platform::time_point until) override {
    time_.wait(done, until == platform::never ? time_driver::instant::max() : until - origin);
  }
  nanoseconds longest_wait() const override { return time_.longest_wait(); }
  platform::time_point earliest_deadline() const override {
    return origin - std::chrono::years{25};
  }
  void count_external_waits(int change) override { time_.count_external_waits(change); }

  std::shared_ptr<transport> connect(const endpoint& to,
                                     std::shared_ptr<stream_port> port) override {
    return network_.connect(client_, network_.index_of(to), std::move(port));
  }

 private:
  void schedule(platform::time_point at, platform::job j) override {
    time_.schedule(std::max(at, origin) - origin, std::move(j));
  }

  time_driver& time_;
  cluster_network& network_;
  const std::size_t client_;
  std::mt19937_64 random_;
};

}  // namespace

// Members that run callbacks keep the state alive, since a callback may destroy the cluster.
class cluster::state final : public detail::virtual_platform,
                             public std::enable_shared_from_this<state> {
 public:
  explicit state(std::size_t nodes) : network(*time, nodes) {}
  ~state() override { time->shut_down(); }

  std::unique_ptr<platform::virtual_loop> make_loop(const redlock::options& o) override {
    require(o.loop == nullptr, "options::loop cannot be used with a test cluster");
    std::vector<std::size_t> durable;
    for (const endpoint& address : o.nodes) {
      const std::size_t node = network.index_of(address);
      if (address.durable) durable.push_back(node);
    }
    time->apply([&] {
      for (const std::size_t node : durable) network.make_durable(node);
    });
    return std::make_unique<cluster_loop>(*time, network, ++clients_);
  }

  void on_acquired(const std::weak_ptr<detail::lease_state>& granted) override {
    if (leases_.size() == leases_.capacity()) {
      std::erase_if(leases_, [](const auto& known) { return known.expired(); });
    }
    leases_.push_back(granted);
  }
  void on_acquire_failed() override { time->on_acquire_failed(); }

  void change(const std::function<void()>& f) {
    const auto alive = shared_from_this();
    time->apply(f);
    time->advance(time->now());
  }

  void change_node(std::size_t node, const std::function<void()>& f) {
    if (node >= network.size()) {
      std::string message = "the test cluster has nodes 0 to ";
      message.append(std::to_string(network.size() - 1)).append(", not ");
      throw lock_error({errc::invalid_argument, message.append(std::to_string(node))});
    }
    change(f);
  }

  [[nodiscard]] std::size_t client_of(const lock_manager& locks) const {
    const detail::runtime& rt = cluster_access::runtime_of(locks);
    require(rt.options().platform.get() == this, "the manager does not use this test cluster");
    return static_cast<const cluster_loop*>(rt.virtual_time())->client();
  }

  [[nodiscard]] std::list<cluster_access::borrowed_lease> leases_on(std::string_view resource) {
    std::list<cluster_access::borrowed_lease> found;
    time->apply([&] {
      for (const auto& known : leases_) found.emplace_back(known);
    });
    found.remove_if([resource](const cluster_access::borrowed_lease& one) {
      return !one.handle.held() || std::ranges::count(one.handle.resources(), resource) == 0;
    });
    return found;
  }

  void lose(lease& victim) {
    const redlock::options& o = cluster_access::runtime_of(victim).options();
    const auto erase_keys = [&] {
      network.erase_holder(o.key_prefix + victim.resources().front(), victim.token());
      // The other resources of a set have tokens of their own, and no other holder.
      for (const std::string& other : victim.resources().subspan(1)) {
        network.erase(o.key_prefix + other);
      }
    };
    // A renewal that is already in flight can still succeed, so this may take a second round.
    while (victim.held()) {
      time->apply(erase_keys);
      if (victim.renew()) continue;
      time->advance(victim.expires_at() - cluster_loop::origin, [&] { return !victim.held(); });
    }
    time->advance(time->now());
  }

  const std::shared_ptr<time_driver> time = std::make_shared<time_driver>();
  cluster_network network;
  std::atomic<std::size_t> client_names = 0;

 private:
  std::atomic<std::size_t> clients_ = 0;
  std::vector<std::weak_ptr<detail::lease_state>> leases_;  // only in events
};

cluster::cluster(std::size_t nodes) {
  detail::check_count("the size of a test cluster", nodes, 1, nodes_max).value();
  state_ = std::make_shared<state>(nodes);
}

cluster::~cluster() { state_->time->abandon(); }

redlock::options cluster::options() const {
  redlock::options o;
  while (o.nodes.size() < size()) o.nodes.push_back(cluster_network::address_of(o.nodes.size()));
  o.client_name.append("client-").append(std::to_string(++state_->client_names));
  o.node_timeout = std::chrono::milliseconds{50};  // the timing that users' tests rely on
  o.platform = state_;
  return o;
}

std::size_t cluster::size() const noexcept { return state_->network.size(); }

clock::time_point cluster::now() const noexcept {
  return cluster_loop::origin + state_->time->now();
}

void cluster::advance(nanoseconds time) {
  require_within_a_day("the time of cluster::advance()", time);
  const std::shared_ptr<state> alive = state_;
  const nanoseconds until = alive->time->now() + time;
  require(until <= std::chrono::years{100}, "the time of a test cluster ends after 100 years");
  alive->time->advance(until);
}

void cluster::manual_time() {
  state_->change([&] { state_->time->set_manual(); });
}

void cluster::expect_threads(bool expected) {
  state_->change([&] { state_->time->set_shared(expected); });
}

void cluster::stop(std::size_t node) {
  state_->change_node(node, [&] { state_->network.stop(node); });
}

void cluster::start(std::size_t node) {
  state_->change_node(node, [&] { state_->network.start(node); });
}

void cluster::restart(std::size_t node) {
  state_->change_node(node, [&] {
    state_->network.stop(node);
    state_->network.start(node);
  });
}

void cluster::delay(std::size_t node, nanoseconds round_trip) {
  require_within_a_day("the round trip of cluster::delay()", round_trip);
  state_->change_node(node, [&] { state_->network.delay(node, round_trip); });
}

void cluster::cut_off(const lock_manager& locks) {
  state_->change([this, client = state_->client_of(locks)] { state_->network.cut_off(client); });
}

void cluster::reconnect(const lock_manager& locks) {
  state_->change([this, client = state_->client_of(locks)] { state_->network.reconnect(client); });
}

void cluster::lose(const lease& held) {
  require(!held.resources().empty(), "cluster::lose() was given an empty lease");
  const redlock::options& o = cluster_access::runtime_of(held).options();
  require(o.platform == state_, "the lease does not belong to this test cluster");

  cluster_access::borrowed_lease borrowed(held);  // a callback may destroy `held`
  state_->lose(borrowed.handle);
}

std::size_t cluster::lose(std::string_view resource) {
  detail::check_length("the resource's name", resource, 1, resource_bytes_max).value();
  const std::shared_ptr<state> alive = state_;
  auto victims = alive->leases_on(resource);
  for (cluster_access::borrowed_lease& victim : victims) alive->lose(victim.handle);
  alive->time->advance(alive->time->now());
  return victims.size();
}

}  // namespace redlock::testing
