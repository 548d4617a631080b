#include "stand_in.h"

#include <charconv>
#include <chrono>
#include <optional>
#include <utility>

namespace redlock::live {
namespace {

// Takes `*2\r\n` or `$5\r\n` off the front, and gives the number.
std::optional<std::size_t> take_header(std::string_view& from) {
  const std::size_t end = from.find("\r\n");
  if (end == std::string_view::npos || end == 0) return {};
  std::size_t n = 0;
  std::from_chars(from.data() + 1, from.data() + end, n);
  from.remove_prefix(end + 2);
  return n;
}

// Takes a command off the front. Nothing, if it is not there in full.
std::vector<std::string> take_command(std::string_view& from) {
  std::string_view rest = from;
  std::vector<std::string> words;
  const auto count = take_header(rest);
  for (std::size_t i = 0; i < count.value_or(0); ++i) {
    const auto length = take_header(rest);
    if (!length || rest.size() < *length + 2) return {};
    words.emplace_back(rest.substr(0, *length));
    rest.remove_prefix(*length + 2);
  }
  if (!words.empty()) from = rest;
  return words;
}

std::string bulk(const std::string& text) {
  return "$" + std::to_string(text.size()) + "\r\n" + text + "\r\n";
}

}  // namespace

void stand_in::answer_with(std::string reply) {
  const std::lock_guard lock(mutex_);
  reply_ = std::move(reply);
}

void stand_in::show_time_as(std::string reply) {
  const std::lock_guard lock(mutex_);
  time_ = std::move(reply);
}

std::size_t stand_in::scripts() const {
  const std::lock_guard lock(mutex_);
  return scripts_;
}

std::string stand_in::on_bytes(std::string_view bytes) {
  const std::lock_guard lock(mutex_);
  unread_ += bytes;
  std::string_view left = unread_;
  std::string said;
  for (;;) {
    const std::vector<std::string> words = take_command(left);
    if (words.empty()) break;
    said += on_command(words);
  }
  unread_ = left;
  return said;
}

std::string stand_in::on_command(const std::vector<std::string>& words) {
  const std::string& verb = words.front();
  const bool runs = verb == "EVAL" || verb == "EVALSHA";
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  const auto shown =
      std::to_string(std::chrono::duration_cast<std::chrono::microseconds>(now).count());
  if (verb == "TIME" && !time_.empty()) return time_;
  if (verb == "TIME") {
    return "*2\r\n" + bulk(shown.substr(0, shown.size() - 6)) +
           bulk(shown.substr(shown.size() - 6));
  }
  if (runs && words.size() == 3) return ":0\r\n";  // it has every script
  const bool is_probe = runs && words.size() >= 4 && words[3].starts_with("redlock-queue:");
  if (is_probe) return ":1\r\n";
  if (runs) {
    ++scripts_;
    return reply_;
  }
  if (verb == "INFO") return bulk("run_id:stand-in\r\nrole:master\r\nredis_mode:standalone\r\n");
  return "+OK\r\n";
}

}  // namespace redlock::live
