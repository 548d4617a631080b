// The password is the first line, which may end with LF or CRLF.

#include "api/config/password_file.h"

#include <algorithm>
#include <system_error>

#include "platform/uv/input_file.h"
#include "platform/uv/resolver.h"

namespace redlock::detail {
namespace {

constexpr std::size_t password_bytes_max = 4096;

[[noreturn]] void reject_file(const std::string& path, const std::string& why) {
  throw platform::uv::misconfigured("the password file " + path + " " + why);
}

}  // namespace

std::string read_password(const std::string& path) {
  std::string line;
  try {
    line = platform::uv::read_input_file(path, platform::uv::file_extent::first_line);
  } catch (const std::system_error& e) {
    reject_file(path, "cannot be read: " + e.code().message());
  }
  if (line.find_first_not_of("\r\n") == line.npos) reject_file(path, "is empty");
  line.resize(std::min(line.find('\n'), line.size()));
  if (line.ends_with('\r')) line.pop_back();
  if (line.empty()) reject_file(path, "has a first line that is empty");
  if (line.size() > password_bytes_max) reject_file(path, "has a line of more than 4,096 bytes");
  return line;
}

}  // namespace redlock::detail
