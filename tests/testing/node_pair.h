// node_pair: a memory_node and a real server that receive the same commands.

#ifndef REDLOCK_TESTS_TESTING_NODE_PAIR_H
#define REDLOCK_TESTS_TESTING_NODE_PAIR_H

#include <hiredis/hiredis.h>

#include <map>
#include <memory>

#include "support/redis_server.h"
#include "testing/memory_node.h"
#include "testing/script_command.h"

namespace redlock::testing {

// Any difference fails the current test. Of an error, only the code is compared. The server's clock
// is frozen, so times and TTLs must agree to the millisecond.
class node_pair {
 public:
  node_pair();

  resp_value send(const command& words);
  // Sends an EVAL command as EVALSHA, after loading its script if it is new.
  resp_value send_by_digest(command words);
  // Subscribes on a second connection.
  void subscribe(const std::string& channel);
  // Returns how many that connection has received since the last call.
  std::size_t compare_messages();
  void compare_key(const std::string& key);

  void advance(std::chrono::milliseconds time);
  void set_out_of_memory(bool is_on);
  void set_replica(bool is_on);
  void clear();

  // One side only, for replies that may differ.
  resp_value ask_server(const command& words);
  resp_value ask_memory(const command& words);

 private:
  struct connection final : memory_node::peer {
    explicit connection(const live::redis_server& to);
    void push(std::string bytes) override { pushed += bytes; }
    resp_value ask(const command& words);
    resp_value read();

    std::unique_ptr<redisContext, void (*)(redisContext*)> context;
    std::string pushed;  // by the memory_node
  };

  resp_value execute(connection& from, const command& words);

  live::reserved_port absent_master_;
  live::redis_server server_;
  connection client_{server_};
  connection subscriber_{server_};
  script_engine engine_;
  memory_node node_{engine_};
  std::chrono::nanoseconds now_{0};
  std::map<std::string, std::string> digests_;  // by text
};

}  // namespace redlock::testing

#endif  // REDLOCK_TESTS_TESTING_NODE_PAIR_H
