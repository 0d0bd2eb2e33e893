#include "core/backup/server_wait.h"

namespace hs {

bool IsScriptRun(const std::vector<std::string>& arguments) {
  if (arguments.empty()) return false;
  const std::string program = arguments[0].substr(arguments[0].rfind('/') + 1);
  if (program != "sh" && program != "bash" && program != "dash" && program != "ash") return false;
  for (std::size_t i = 1; i < arguments.size(); ++i) {
    const std::string& word = arguments[i];
    if (!word.starts_with('-')) return true;
    if (word.starts_with("--")) continue;
    if (word.contains('c')) return false;
    if (word.ends_with('o')) ++i;  // -o pipefail
  }
  return false;
}

bool ServerWait::IsOver(Time now, const ServerLook& look) {
  if (!began_) {
    if (!look.script || look.listens_widely) return true;
    began_ = now;
  }
  if (look.script) script_seen_ = now;
  if (!(look.script ? look.listens_widely : look.listens)) unready_seen_ = now;
  return now - unready_seen_ >= 1s || now - script_seen_ >= 30s || now - *began_ >= 5min;
}

}  // namespace hs
