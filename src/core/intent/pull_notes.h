// Notes (notes.h) about pulls (core/model/pull.h). The steward writes them.
//
// A pull is a document so that every controller places by it, also one that has measured nothing yet. The note goes with
// its stack. Pure functions, defined in notes.cc.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/intent/notes.h"
#include "core/model/pull.h"

namespace hs {

std::string PullKey(std::string_view stack, std::string_view service);
SecretDoc PullNote(std::string_view stack, std::string_view service, const Pull& pull);
// None: there is no note, or it cannot be read.
std::optional<Pull> PullOf(const Documents& documents, std::string_view stack, std::string_view service);

}  // namespace hs
