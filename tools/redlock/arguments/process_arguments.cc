// A value is overwritten as a whole, since a list can have passwords in many places and forms. The
// words after "--" count too, because CMD may be another redlock.

#include "arguments/process_arguments.h"

#include <algorithm>
#include <cstring>
#include <string_view>

#include "arguments/node_list.h"

namespace redlock::tool {
namespace {

void hide_password(char* value) {
  if (may_have_password(value)) std::memset(value, '*', std::strlen(value));
}

}  // namespace

std::vector<std::string> take_arguments(int argc, char** argv) {
  std::vector<std::string> words(argv + std::min(argc, 1), argv + argc);
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string_view name = std::string_view(words[i]).substr(0, words[i].find('='));
    if (name != "--node" && name != "--change-to") continue;
    if (words[i].size() > name.size() + 1) {
      hide_password(argv[i + 1] + name.size() + 1);
    } else if (i + 1 < words.size()) {  // The parser also takes the word after "--node=".
      hide_password(argv[i + 2]);
    }
  }
  return words;
}

}  // namespace redlock::tool
