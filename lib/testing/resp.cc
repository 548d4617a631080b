// A command is an array of bulk strings.

#include "testing/resp.h"

#include <optional>

#include "util/check.h"
#include "util/text.h"

namespace redlock::testing {
namespace {

// Consumes a line such as "*3" or "$12".
std::optional<std::size_t> take_length(std::string_view& bytes, char kind) {
  const std::size_t end = bytes.find('\n');
  if (end == std::string_view::npos) return {};
  const auto length = util::number_in<std::size_t>(bytes.substr(1, end - 2));
  util::check(bytes.front() == kind && length.has_value());
  bytes.remove_prefix(end + 1);
  return length;
}

void append_line(std::string& out, char kind, std::string_view text) {
  out += kind;
  out.append(text).append("\r\n");
}

}  // namespace

std::size_t parse_command(std::string_view bytes, std::vector<std::string_view>& words) {
  words.clear();
  std::string_view rest = bytes;
  const auto count = take_length(rest, '*');
  if (!count) return 0;
  while (words.size() < *count) {
    const auto length = take_length(rest, '$');
    if (!length || rest.size() < *length + 2) return 0;
    words.push_back(rest.substr(0, *length));
    rest.remove_prefix(*length + 2);
  }
  return bytes.size() - rest.size();
}

void resp_value::append_to(std::string& out) const {
  switch (is) {
    case type::nil:
      return append_line(out, '$', "-1");
    case type::status:
      return append_line(out, '+', text);
    case type::error:
      return append_line(out, '-', text);
    case type::integer:
      return append_line(out, ':', std::to_string(number));
    case type::bulk:
      append_line(out, '$', std::to_string(text.size()));
      out.append(text).append("\r\n");
      return;
    case type::array:
      append_line(out, '*', std::to_string(items.size()));
      for (const resp_value& item : items) item.append_to(out);
  }
}

}  // namespace redlock::testing
