// Replies are parsed by hiredis, within the limits below, and built in one reusable block of
// memory.

#include "protocol/reader.h"

#include <hiredis/hiredis.h>

#include <array>
#include <cstring>
#include <memory>
#include <new>
#include <stdexcept>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "util/check.h"
#include "util/connect_failure.h"

namespace redlock::protocol {
namespace {

// The most bytes of an incomplete reply. The replies that the client asks for have a few hundred.
constexpr std::size_t bytes_max = std::size_t{1} << 20;

// The most elements of a flat array, which is enough for the holders of one lock. Scripts and
// CONFIG GET return about a dozen, and a batch one for each item.
constexpr std::size_t elements_max = 2 * hash_fields_max;
constexpr std::size_t elements_usual = 64;
// The most cells in all rows of one reply. A Sentinel's row has about 30.
constexpr std::size_t cells_max = 32'768;

[[gnu::cold, gnu::noinline]] void describe_error(const redisReader& failed, std::string& out) {
  out = failed.err == REDIS_ERR_OOM ? "the server's reply is too long"
                                    : std::string("this is not a Redis server: ") + failed.errstr;
}

[[noreturn]] void throw_not_redis() {
  throw detail::connect_failure(detail::node_trouble::not_redis, "this is not a Redis server");
}

// Copying and freeing a reply recurse, and hiredis has no limit of its own since 1.0.
void check_depth(int depth) {
  constexpr int depth_max = 8;
  if (depth > depth_max) throw_not_redis();
}

reply copy_of(const redisReply& r, int depth = 0) {
  check_depth(depth);
  reply made;
  switch (r.type) {
    case REDIS_REPLY_STRING:
    case REDIS_REPLY_STATUS:
      made.is = reply::type::text;
      made.text = text_of(r);
      break;
    case REDIS_REPLY_ERROR:
      made.is = reply::type::error;
      made.text = text_of(r);
      break;
    case REDIS_REPLY_INTEGER:
      made.is = reply::type::number;
      made.number = r.integer;
      break;
    case REDIS_REPLY_ARRAY:
      made.is = reply::type::list;
      for (std::size_t i = 0; i < r.elements; ++i)
        made.items.push_back(copy_of(*r.element[i], depth + 1));
      break;
    default:
      break;
  }
  return made;
}

using owned_reader = std::unique_ptr<redisReader, void (*)(redisReader*)>;

owned_reader reader_with(redisReplyObjectFunctions* functions) {
  owned_reader made(redisReaderCreateWithFunctions(functions), redisReaderFree);
  if (made == nullptr) throw std::bad_alloc();
  return made;
}

// hiredis has no call that returns its version, but it parses RESP3 since 1.0. A reader without
// functions builds no reply, so this depends on the layout of no structure.
bool parses_resp3() {
  constexpr std::string_view null = "_\r\n";
  const owned_reader probe = reader_with(nullptr);
  if (redisReaderFeed(probe.get(), null.data(), null.size()) != REDIS_OK) throw std::bad_alloc();
  void* reply = nullptr;
  return redisReaderGetReply(probe.get(), &reply) == REDIS_OK;
}

// For hiredis 1.0 and later: checks that the reader's last members are where our header says.
bool has_our_layout() {
  redisReplyObjectFunctions functions{};
  const owned_reader probe = reader_with(&functions);
  return probe->ridx == -1 && probe->fn == &functions;
}

}  // namespace

// The functions that hiredis calls for each piece of a reply. They return null if the reply exceeds
// a limit, which hiredis treats as a failed allocation.
class reader::builder {
 public:
  builder() {
    functions_.createString = [](const redisReadTask* task, char* text,
                                 std::size_t length) -> void* {
      return of(task).add_string(*task, {text, length});
    };
    functions_.createArray = create_array;
    functions_.createInteger = [](const redisReadTask* task, long long number) {
      redisReply* const made = of(task).add(*task);
      if (made != nullptr) made->integer = number;
      return static_cast<void*>(made);
    };
    functions_.createNil = [](const redisReadTask* task) -> void* {
      redisReply* const made = of(task).add(*task);
      if (made != nullptr) made->type = REDIS_REPLY_NIL;
      return made;
    };
    functions_.freeObject = [](void*) {};
    forbid_later_types(functions_);
  }

  [[nodiscard]] redisReplyObjectFunctions& functions() noexcept { return functions_; }

  void allow_rows() noexcept { allows_rows_ = true; }

  // Reuses the memory of the previous reply.
  void start_anew() {
    if (elements_.size() > elements_usual) make_room(elements_usual);
    count_ = 0;
    short_text_used_ = 0;
    long_texts_.clear();
    rows_.clear();
    cells_ = 0;
  }

 private:
  struct row {
    std::vector<redisReply> cells;
    std::vector<redisReply*> elements = {};
  };

  static builder& of(const redisReadTask* task) noexcept {
    return *static_cast<builder*>(task->privdata);
  }

  template <class Count>  // int in hiredis 0.14, std::size_t in 1.x
  static void* create_array(const redisReadTask* task, Count count) {
    if (count > static_cast<Count>(elements_max)) return nullptr;
    const auto size = static_cast<std::size_t>(count);
    if (task->parent != nullptr) return of(task).add_row(*task, size);
    if (size > elements_usual) of(task).make_room(size);  // nothing of this reply is there yet
    redisReply* const made = of(task).add(*task);
    if (made == nullptr) return nullptr;
    made->elements = size;
    made->element = of(task).elements_.data();
    return made;
  }

  // Sets the functions for RESP3 types such as doubles. hiredis has them since 1.0, and a server
  // sends them only on request.
  template <class Functions>
  static void forbid_later_types(Functions& f) {
    if constexpr (requires { f.createDouble; }) {
      f.createDouble = [](const redisReadTask*, double, char*, std::size_t) -> void* {
        return nullptr;
      };
      f.createBool = [](const redisReadTask*, int) -> void* { return nullptr; };
    }
  }

  [[gnu::noinline]] void make_room(std::size_t elements) {
    elements_ = std::vector<redisReply*>(elements);
    replies_ = std::vector<redisReply>(elements + 1);
  }

  [[gnu::cold, gnu::noinline]] redisReply* add_row(const redisReadTask& task, std::size_t size) {
    cells_ += size;
    if (!allows_rows_ || task.parent->parent != nullptr || cells_ > cells_max) return nullptr;
    redisReply* const made = add(task);
    if (made == nullptr) return nullptr;
    row& added = rows_.emplace_back(row{std::vector<redisReply>(size)});
    for (redisReply& cell : added.cells) added.elements.push_back(&cell);
    made->elements = size;
    made->element = added.elements.data();
    return made;
  }

  redisReply* add(const redisReadTask& task) noexcept {
    if (task.parent != nullptr && task.parent->parent != nullptr) {
      redisReply& cell = rows_.back().cells[static_cast<std::size_t>(task.idx)];
      cell.type = task.type;
      return &cell;
    }
    if (count_ == replies_.size()) return nullptr;
    redisReply& made = replies_[count_++];
    made = {};
    made.type = task.type;
    if (task.parent != nullptr) elements_[static_cast<std::size_t>(task.idx)] = &made;
    return &made;
  }

  redisReply* add_string(const redisReadTask& task, std::string_view text) {
    redisReply* const made = add(task);
    if (made == nullptr) return nullptr;
    made->len = static_cast<decltype(made->len)>(text.size());
    made->str = room_for(text.size() + 1);
    std::memcpy(made->str, text.data(), text.size());
    made->str[text.size()] = '\0';
    return made;
  }

  // Returns memory for a text, which does not move until start_anew().
  char* room_for(std::size_t size) {
    if (size <= short_text_.size() - short_text_used_) {
      return short_text_.data() + std::exchange(short_text_used_, short_text_used_ + size);
    }
    return long_texts_.emplace_back(std::make_unique<char[]>(size)).get();
  }

  redisReplyObjectFunctions functions_{};
  std::vector<redisReply*> elements_ = std::vector<redisReply*>(elements_usual);
  std::vector<redisReply> replies_ = std::vector<redisReply>(elements_usual + 1);
  std::size_t count_ = 0;
  std::array<char, 1024> short_text_{};
  std::size_t short_text_used_ = 0;
  std::vector<std::unique_ptr<char[]>> long_texts_;
  bool allows_rows_ = false;
  std::vector<row> rows_;
  std::size_t cells_ = 0;
};

reader::reader() : builder_(std::make_unique<builder>()), reader_(redisReaderCreate()) {
  util::check(reader_ != nullptr);
  reader_->fn = &builder_->functions();
  reader_->privdata = builder_.get();
}

reader::~reader() { redisReaderFree(reader_); }

void reader::allow_rows() noexcept { builder_->allow_rows(); }

void reader::feed(std::string_view bytes) {
  const bool fed = redisReaderFeed(reader_, bytes.data(), bytes.size()) == REDIS_OK;
  if (!fed || reader_->len - reader_->pos > bytes_max) error_ = "the server's reply is too long";
}

const redisReply* reader::next() {
  if (!error_.empty()) return nullptr;
  if (reader_->ridx == -1) builder_->start_anew();  // No reply is partly parsed.
  if (reader_->pos == reader_->len) return nullptr;
  void* parsed = nullptr;
  if (redisReaderGetReply(reader_, &parsed) != REDIS_OK) {
    describe_error(*reader_, error_);
    return nullptr;
  }
  return static_cast<const redisReply*>(parsed);
}

std::string_view text_of(const redisReply& reply) noexcept {
  if (reply.str == nullptr) return {};
  return {reply.str, static_cast<std::size_t>(reply.len)};
}

copying_reader::copying_reader() : reader_(redisReaderCreate(), redisReaderFree) {
  util::check(reader_ != nullptr);
}

void copying_reader::feed(std::string_view bytes, std::vector<reply>& into) {
  redisReaderFeed(reader_.get(), bytes.data(), bytes.size());
  for (;;) {
    void* parsed = nullptr;
    if (redisReaderGetReply(reader_.get(), &parsed) != REDIS_OK) {
      throw_not_redis();
    }
    if (parsed == nullptr) return check_depth(reader_->ridx);
    const std::unique_ptr<void, void (*)(void*)> owned(parsed, freeReplyObject);
    into.push_back(copy_of(*static_cast<redisReply*>(parsed)));
  }
}

void check_hiredis() {
  if (parses_resp3() == (HIREDIS_MAJOR >= 1) && has_our_layout()) return;
  std::string why = "redlock was built with hiredis ";
  why.append(std::to_string(HIREDIS_MAJOR)).append(".").append(std::to_string(HIREDIS_MINOR));
  why.append(", but this process uses an incompatible one: build redlock with the same hiredis");
  throw std::system_error(std::make_error_code(std::errc::not_supported), why + " as the program");
}

}  // namespace redlock::protocol
