// stored_refusal: a copy of a refusal that outlives the hiredis reply from which it was read.

#ifndef REDLOCK_LIB_PROTOCOL_STORED_REFUSAL_H
#define REDLOCK_LIB_PROTOCOL_STORED_REFUSAL_H

#include <hiredis/hiredis.h>

#include <string>
#include <vector>

#include "protocol/replies.h"

namespace redlock::protocol {

class stored_refusal {
 public:
  stored_refusal() = default;
  explicit stored_refusal(const node_reply& r)
      : reply_(r), text_(r.text), permit_holder_(r.permit_holder) {
    for (const redisReply* const one : r.owners) owners_.emplace_back(one->str, one->len);
  }

  // Calls use(const node_reply&). The reply is valid only during that call.
  template <class Use>
  void with_reply(Use use) {
    std::vector<redisReply> strings(owners_.size());
    std::vector<redisReply*> elements(owners_.size());
    for (std::size_t i = 0; i < owners_.size(); ++i) {
      elements[i] = &strings[i];
      strings[i].type = REDIS_REPLY_STRING;
      strings[i].str = owners_[i].data();
      strings[i].len = owners_[i].size();
    }
    reply_.text = text_;
    reply_.permit_holder = permit_holder_;
    reply_.owners = elements;
    use(reply_);
  }

 private:
  node_reply reply_;
  std::string text_;
  std::string permit_holder_;
  std::vector<std::string> owners_;
};

}  // namespace redlock::protocol

#endif  // REDLOCK_LIB_PROTOCOL_STORED_REFUSAL_H
