// A copy of a volume, seen from the person's side: an archive goes out or comes in, and the box says how it ends.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "app/cli/context.h"
#include "core/backup/backups.h"

namespace hs {

struct VolumeTalk {
  std::string volume;
  std::string order;  // the body of POST /v1/volumes/NAME/copy
  int archive = -1;   // a descriptor to read the archive from; -1: none is sent
  // Gets the archive that comes. False: it cannot be taken.
  std::function<bool(std::string_view)> take = [](std::string_view) { return true; };
  // After the archive was sent to its end: why it must not count; empty: it is whole.
  std::function<std::string()> whole = [] { return std::string(); };
};

// Throws CliError with the reason when it was not done. SIGINT and SIGTERM end it, and nothing has changed then.
void TransferVolume(CliContext& context, const VolumeTalk& talk);

// Asks the volume's box to list its off-site destination. `work` is "copies" or kNamesakesPack. Throws CliError.
std::vector<Backup> ListBackupsOutside(CliContext& context, const std::string& volume, const char* work);

// All of it, whatever the descriptor is. False: nobody reads it, or there is no room.
bool WriteOut(int fd, std::string_view bytes);

// Asks a person at a terminal, whatever the standard input is. Throws CliError without one, or without a yes.
void AskToGoOn(const std::string& what);

// A device such as /dev/null, a pipe or a link: output goes into it. A file renamed to its name would take its place.
bool IsWrittenInPlace(const std::string& path);

}  // namespace hs
