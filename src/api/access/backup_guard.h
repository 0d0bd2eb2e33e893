// Keeps callers below admin from backups, whichever route they take. Pure functions.
//
// A revision could delete backups by keeping fewer or making them more often, and could read or replace them by x-job.
#pragma once

#include <optional>
#include <string>

#include "api/api.h"

namespace hs {

// What the command would do to backups; nothing: a caller below admin may have it carried out.
std::optional<std::string> TouchOfBackups(const NodeView& view, const ApiResult& command);

// Adds a note for each volume with backups whose x-copies the command removes, so that they do not come back with less.
void NoteRetention(const NodeView& view, WriteCommand& command);

}  // namespace hs
