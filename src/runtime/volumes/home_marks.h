// Tells a volume that was lost from this box's disk from one that was never made.
//
// A missing folder with a mark is a lost volume. A missing folder without a mark is a new one.
//
// The document that says that a volume is here is older than its folder, so a missing folder alone proves nothing. A file
// DATA/homes/NAME has the stamp of the document with which the folder was last seen. After `volume rm` the next volume of
// that name has another stamp.
#pragma once

#include <filesystem>
#include <string>

#include "core/model/document.h"

namespace hs {

// To be called while the document says that the volume is here. Does nothing when there is no folder.
void MarkHome(const std::filesystem::path& data_dir, const std::string& volume, const Stamp& stamp);

// Whether its folder was here and is no more: the disk is not mounted, or the data directory came from a backup.
bool IsGone(const std::filesystem::path& data_dir, const std::string& volume, const Stamp& stamp);

}  // namespace hs
