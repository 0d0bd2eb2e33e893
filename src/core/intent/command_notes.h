// Notes (notes.h) about commands: who made a revision, and at which level a stopped service ran.
//
// `stop` is a scale override of 0, which every version honours, and after it a note with the override that was there before.
// A later scale command makes the note void. Pure functions, defined in notes.cc.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/intent/notes.h"

namespace hs {

struct RevisionAuthor {
  std::string person;  // one line; empty: not recorded
  std::string action;  // deploy, rollback to 3, restart web
};
SecretDoc AuthorNote(const RevisionId& revision, const RevisionAuthor& author);
std::string AuthorKey(const RevisionId& revision);
// `note`: the document under AuthorKey, or null.
RevisionAuthor AuthorIn(const Document* note);

struct StoppedService {
  std::optional<std::uint32_t> level;  // of a scale command; none: its stack says it
};
SecretDoc StopNote(std::string_view stack, std::string_view service, const StoppedService& stopped);
std::string StopKey(std::string_view stack, std::string_view service);
// `scale`, `note`: the documents under ScaleKey and StopKey, or null. Nothing: the service is not stopped.
std::optional<StoppedService> StopIn(const Document* scale, const Document* note);

}  // namespace hs
