// Reads the entries of a tar archive: V7, ustar, GNU and pax, with holes in each of GNU's forms, plain or compressed.
//
// Names come out as the bytes that went in. The input is not trusted, and what is not understood is refused.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"
#include "runtime/bundle/archive/compression.h"
#include "runtime/bundle/archive/file_entry.h"
#include "runtime/bundle/archive/pax_records.h"
#include "runtime/bundle/archive/tar_format.h"

namespace hs::bundle {

enum class TarEnd : std::uint8_t {
  // Two empty blocks, then the seal if the archive is ours (tar_format.h), then only zeros up to the end of the input.
  kProven,
  // As Docker and containerd take a layer, which its digest proves: it may be empty, or end with the last byte of a file.
  kAfterAnyEntry,
};

class TarReader {
 public:
  // `noun` names the input in errors: "archive", "bundle", "layer".
  TarReader(int fd, std::string noun, TarEnd end = TarEnd::kProven)
      : in_(fd), noun_(std::move(noun)), end_(end) {}

  // Null: the archive has ended, and it was whole. The entry is valid until the next call.
  Result<const FileEntry*> Next();
  // Of the present entry, at most once.
  Result<void> ReadContent(const TakePiece& take);
  const std::string& user_name() const { return user_name_; }

  // "the NOUN's entry "NAME" WHY"
  std::unexpected<Error> Refuse(const std::string& name, const std::string& why) const;

 private:
  struct Preambles {
    PaxRecords records;
    std::optional<std::string> name;
    std::optional<std::string> target;
    std::uint64_t bytes = 0;
    bool any = false;
    bool sealed = false;
  };

  Result<void> Fill(char* bytes, std::size_t size);
  Result<void> SkipRest();
  Result<bool> ReadHeader(TarBlock& header, bool may_end);
  Result<void> ReadPreamble(const TarBlock& header, Preambles& preambles);
  Result<void> Describe(const TarBlock& header, const Preambles& preambles);
  Result<void> FindExtents(const TarBlock& header, const PaxRecords& records);
  Result<std::string> ReadOldSparseMap(const TarBlock& header);
  Result<std::string> ReadSparseMap();
  Result<void> CheckEnd();
  std::unexpected<Error> Damaged(const std::string& why) const;

  Decompressor in_;
  std::string noun_;
  TarEnd end_;
  FileEntry entry_;
  std::string user_name_;
  std::string piece_;
  EntryDigest digest_;
  std::uint64_t unread_ = 0;  // bytes of the present entry, without its padding
  std::size_t padding_ = 0;
  bool content_read_ = true;
  bool begun_ = false;   // a valid header was read
  bool sealed_ = false;  // the last entry announced a seal
};

}  // namespace hs::bundle
