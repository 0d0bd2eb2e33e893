// The notes (notes.h) in which the cluster keeps what each box states about its objects (core/data/holdings.h).
//
// Membership forgets a dead box after 72 hours. Its note stays until a person removes the box. Pure functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/endpoint.h"
#include "core/intent/notes.h"

namespace hs {

struct HoldingsNote {
  NodeId box;
  Endpoint address;
  std::string text;  // the statement; empty: the box is of a release that makes none
};

// The beginning of the keys of all these notes.
std::string HoldingsKeys();
std::string HoldingsKey(NodeId box);
SecretDoc DocumentOf(const HoldingsNote& note);
// Sorted by box. Notes of boxes that were removed are left out.
std::vector<HoldingsNote> HoldingsNotes(const Documents& documents);

}  // namespace hs
