// The ACL that the manual gives for clients.

#ifndef REDLOCK_SUPPORT_DOCUMENTED_RIGHTS_H
#define REDLOCK_SUPPORT_DOCUMENTED_RIGHTS_H

#include <fstream>
#include <string>
#include <vector>

#include "locations.h"

namespace redlock::live {

// The arguments of the manual's `ACL SETUSER locker` command.
inline std::vector<std::string> documented_rights() {
  std::ifstream manual(source_path("docs/access.md"));
  std::string word;
  while (manual >> word && word != "locker") {
  }
  std::vector<std::string> rights;
  while (manual >> word) {
    if (word == "\\") continue;
    std::erase(word, '\'');
    rights.push_back(word);
    if (manual.peek() == '\n') break;
  }
  return rights;
}

}  // namespace redlock::live

#endif  // REDLOCK_SUPPORT_DOCUMENTED_RIGHTS_H
