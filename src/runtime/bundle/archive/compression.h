// Bytes on a descriptor, plain or compressed.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

struct archive;
struct gzFile_s;

namespace hs::bundle {

// Recognises gzip, zstd, xz and bzip2, also of several members. Checks their checksums.
class Decompressor {
 public:
  explicit Decompressor(int fd);
  Decompressor(const Decompressor&) = delete;
  Decompressor& operator=(const Decompressor&) = delete;

  // Fewer than `size` bytes: the input has ended, and not inside a member.
  Result<std::size_t> Read(char* bytes, std::size_t size);

 private:
  struct Free {
    void operator()(archive* reader) const;
    void operator()(gzFile_s* file) const;
  };

  Result<void> Open();
  std::ptrdiff_t ReadGzip(const void** bytes);
  std::unexpected<Error> Failure() const;

  std::unique_ptr<gzFile_s, Free>
      gzip_;  // libarchive does not check gzip's CRC; zlib passes other input through
  std::unique_ptr<archive, Free> others_;
  std::vector<char> buffer_;
  std::string_view ready_;
  std::string gzip_failure_;
  bool ended_ = false;
};

class Compressor {
 public:
  // `pack`: gzip, zstd or xz; empty: none.
  Result<void> Open(int fd, const std::string& pack);
  Result<void> Write(std::string_view bytes);
  Result<void> Close();

 private:
  struct Free {
    void operator()(archive* writer) const;
  };

  std::unexpected<Error> Failure() const;

  std::unique_ptr<archive, Free> writer_;
};

}  // namespace hs::bundle
