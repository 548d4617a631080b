#include "bench/etcd_cluster.h"

#include <stdexcept>
#include <string>

namespace redlock::bench {
namespace {

std::string url_of(const live::reserved_port& port) {
  return "http://127.0.0.1:" + std::to_string(port.number());
}

std::string member_name(std::size_t i) { return "member" + std::to_string(i); }

}  // namespace

etcd_cluster::etcd_cluster(std::size_t size) : client_ports_(size), peer_ports_(size) {
  if (live::process(std::vector<std::string>{"etcd", "--version"}).wait() != 0) {
    throw std::runtime_error("etcd does not run: install it with `tools/packages.sh etcd`");
  }
  std::string all;
  for (std::size_t i = 0; i < size; ++i) {
    all.append(i == 0 ? "" : ",").append(member_name(i)).append("=").append(url_of(peer_ports_[i]));
  }
  for (std::size_t i = 0; i < size; ++i) {
    members_.emplace_back(std::vector<std::string>{
        "etcd", "--name=" + member_name(i),
        "--data-dir=" + (data_.path() / member_name(i)).string(),
        "--listen-client-urls=" + url_of(client_ports_[i]),
        "--advertise-client-urls=" + url_of(client_ports_[i]),
        "--listen-peer-urls=" + url_of(peer_ports_[i]),
        "--initial-advertise-peer-urls=" + url_of(peer_ports_[i]), "--initial-cluster=" + all});
  }
}

std::vector<std::uint16_t> etcd_cluster::client_ports() const {
  std::vector<std::uint16_t> numbers;
  numbers.reserve(client_ports_.size());
  for (const live::reserved_port& port : client_ports_) numbers.push_back(port.number());
  return numbers;
}

}  // namespace redlock::bench
