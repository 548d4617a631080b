// Percentiles, and processor time.

#include "bench/entrant.h"

#include <sys/resource.h>

#include <algorithm>
#include <stdexcept>

namespace redlock::bench {
namespace {

server_list list_of(live::masters& nodes) {
  server_list all;
  for (const live::redis_server& node : nodes) all.push_back(&node);
  return all;
}

double info_total(const server_list& servers, const std::string& section,
                  std::initializer_list<std::string_view> fields) {
  double total = 0;
  for (const live::redis_server* const node : servers) {
    if (!node->answers()) continue;
    const std::string info = node->command({"INFO", section}).text;
    for (const std::string_view field : fields) {
      const std::size_t at = info.find(field);
      if (at == std::string::npos) throw std::runtime_error("INFO lacks " + std::string(field));
      total += std::stod(info.substr(at + field.size(), 20));
    }
  }
  return total;
}

double cpu_time_of(const server_list& servers) {
  return info_total(servers, "cpu", {"used_cpu_sys:", "used_cpu_user:"}) * 1e6;
}

}  // namespace

options with_default_timeouts(const live::masters& nodes) {
  options o;
  o.nodes = nodes.endpoints();
  o.restart_guard = false;
  return o;
}

double server_time(live::masters& nodes) { return cpu_time_of(list_of(nodes)); }

double server_bytes(live::masters& nodes) {
  return info_total(list_of(nodes), "memory", {"used_memory:"});
}

double server_input(live::masters& nodes) {
  return info_total(list_of(nodes), "stats", {"total_net_input_bytes:"});
}

double server_writes(live::masters& nodes) {
  return info_total(list_of(nodes), "persistence", {"rdb_changes_since_last_save:"});
}

double server_sets(live::masters& nodes) {
  return info_total(list_of(nodes), "commandstats", {"cmdstat_set:calls="});
}

double percentile(std::vector<nanoseconds> values, double rank) {
  const auto at =
      values.begin() + static_cast<std::ptrdiff_t>(rank * static_cast<double>(values.size() - 1));
  std::ranges::nth_element(values, at);
  return std::chrono::duration<double, std::micro>(*at).count();
}

void show_samples(benchmark::State& state, const std::string& name,
                  const std::vector<sample>& samples, nanoseconds took) {
  if (samples.empty()) throw std::runtime_error("no pair has ended in time");
  for (const auto& [label, part] :
       {std::pair("_acquire", &sample::acquire), std::pair("_pair", &sample::pair)}) {
    std::vector<nanoseconds> values;
    values.reserve(samples.size());
    for (const sample& s : samples) values.push_back(s.*part);
    state.counters[name + label + "_p50"] = percentile(values, 0.5);
    state.counters[name + label + "_p99"] = percentile(values, 0.99);
  }
  state.counters[name + "_pairs_per_second"] =
      static_cast<double>(samples.size()) / std::chrono::duration<double>(took).count();
}

double client_time() {
  rusage r{};
  getrusage(RUSAGE_SELF, &r);
  return static_cast<double>(r.ru_utime.tv_sec + r.ru_stime.tv_sec) * 1e6 +
         static_cast<double>(r.ru_utime.tv_usec + r.ru_stime.tv_usec);
}

entrant::entrant(std::string name, live::masters& nodes, std::unique_ptr<contestant> who)
    : entrant(std::move(name), list_of(nodes), std::move(who)) {}

entrant::entrant(std::string name, const server_list& servers, std::unique_ptr<contestant> who)
    : name_(std::move(name)), who_(std::move(who)) {
  for (const live::redis_server* const one : servers) {
    servers_.push_back({[one] { return cpu_time_of({one}); }});
  }
}

entrant::entrant(std::string name, const std::deque<live::process>& servers,
                 std::unique_ptr<contestant> who)
    : name_(std::move(name)), who_(std::move(who)) {
  using microseconds = std::chrono::duration<double, std::micro>;
  for (const live::process& one : servers) {
    servers_.push_back({[&one] { return microseconds(one.cpu_time()).count(); }});
  }
}

void entrant::run(std::size_t in_flight, nanoseconds length) {
  if (rounds_++ < 0) {
    std::vector<sample> not_counted;
    return who_->run(stopwatch::now() + length / 4, in_flight, not_counted);
  }
  for (server_cpu& one : servers_) one.used -= one.read();
  const double client_before = client_time() + who_->child_time();
  who_->run(stopwatch::now() + length, in_flight, samples_);
  client_time_ += client_time() + who_->child_time() - client_before;
  for (server_cpu& one : servers_) one.used += one.read();
  took_ += length;
}

void entrant::show(benchmark::State& state) const {
  show_samples(state, name_, samples_, took_);
  const auto count = static_cast<double>(samples_.size());
  state.counters[name_ + "_client_time"] = client_time_ / count;
  double all = 0;
  for (const server_cpu& one : servers_) all += one.used;
  state.counters[name_ + "_server_time"] = all / count;
  state.counters[name_ + "_busiest_time"] =
      std::ranges::max(servers_, {}, &server_cpu::used).used / count;
}

void run_in_turns(benchmark::State& state, std::vector<entrant>& all, std::size_t in_flight,
                  nanoseconds length) {
  for (entrant& e : all) e.run(in_flight, length);
  for ([[maybe_unused]] auto _ : state) {
    for (entrant& e : all) e.run(in_flight, length);
  }
  for (const entrant& e : all) e.show(state);
}

}  // namespace redlock::bench
