// Reads the entries of a layer: a tar archive, plain or packed with gzip, zstd, bzip2 or xz.
//
// As in Docker and containerd, the archive may be empty, and may end after the last byte of its last file. One that ends
// inside a header, a file or its packing is damaged. Names stay the bytes that they are, which sets the process's locale.
#pragma once

#include <cstdint>
#include <memory>

#include "base/result.h"

struct archive;
struct archive_entry;

namespace hs::bundle {

class LayerReader {
 public:
  LayerReader() = default;
  LayerReader(const LayerReader&) = delete;
  LayerReader& operator=(const LayerReader&) = delete;

  Result<void> Open(int fd);
  // Null: the end.
  Result<archive_entry*> Next();
  // For the data of the present entry.
  archive* tar() const { return tar_.get(); }
  // Says why a read of tar() failed.
  std::unexpected<Error> Damaged() const;

 private:
  struct Free {
    void operator()(archive* reader) const;
  };

  std::int64_t ReadUnpacked(const void** bytes);

  std::unique_ptr<archive, Free> packing_;
  std::unique_ptr<archive, Free> tar_;
  std::int64_t unpacked_bytes_ = 0;
  std::int64_t entry_end_ = 0;  // where the data of the present entry ends in the archive
  bool ended_ = false;
  bool packing_failed_ = false;
};

}  // namespace hs::bundle
