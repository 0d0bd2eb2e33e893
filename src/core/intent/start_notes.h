// Which start note (core/model/notes.h) a box's disk has written. That tells the disk from an old copy of it
// (core/worker/disk_claim.h). Pure functions.
#pragma once

#include <string>
#include <vector>

#include "core/intent/notes.h"

namespace hs {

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
std::string ToText(DiskStart start);
// A text that is damaged counts as no start.
DiskStart ParseDiskStart(const std::string& text);

}  // namespace hs
