// Writes a sealed tar archive (tar_format.h) that GNU tar, bsdtar, Python and Go unpack.
//
// Names stand in the header itself or in GNU's entries for long names. Readers take those as bytes, while they convert
// the name in a pax record from UTF-8.
#pragma once

#include <string>

#include "base/result.h"
#include "runtime/bundle/archive/compression.h"
#include "runtime/bundle/archive/file_entry.h"

namespace hs::bundle {

class TarWriter {
 public:
  // `pack`: gzip, zstd or xz; empty: none.
  Result<void> Open(int fd, const std::string& pack) { return out_.Open(fd, pack); }
  Result<void> Add(const FileEntry& entry, const Content& content);
  // Without this the archive has no end, and every TarReader refuses it.
  Result<void> Close();

 private:
  Compressor out_;
  EntryDigest digest_;
};

}  // namespace hs::bundle
