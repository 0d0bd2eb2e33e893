// The note (notes.h) about the last start of a box that the cluster knows. It tells the box's disk from an old copy of it
// (core/worker/disk_claim.h). Pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/endpoint.h"
#include "core/intent/notes.h"

namespace hs {

struct StartNote {
  std::uint64_t serial = 0;  // one more with each write; 0: there was none
  BootId writer;
  Endpoint address;
  friend bool operator==(const StartNote&, const StartNote&) = default;
};

std::string StartKey(NodeId box);
SecretDoc DocumentOf(NodeId box, const StartNote& note);
// Nothing for null and for a tombstone.
std::optional<StartNote> StartNoteIn(const Document* document);

// What a box keeps in a file beside its documents. Documents arrive from other boxes, so only this file says which note the
// disk itself has written.
struct DiskStart {
  NodeId box;
  BootId last_boot;     // the latest start from this disk
  StartNote own;        // the latest note that an earlier start from this disk wrote
  BootId unrecorded{};  // the start before, if the documents were lost and its note with them; not stored
  friend bool operator==(const DiskStart&, const DiskStart&) = default;
};
// To be stored at each start, before any document is received. `stored`: the documents on this disk.
DiskStart NextDiskStart(const DiskStart& before, NodeId box, BootId boot,
                        const std::vector<Document>& stored);
std::string ToText(const DiskStart& start);
// A text that is damaged counts as no start.
DiskStart ParseDiskStart(const std::string& text);

}  // namespace hs
