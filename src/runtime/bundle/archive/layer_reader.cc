#include "runtime/bundle/archive/layer_reader.h"

#include <archive.h>
#include <archive_entry.h>

#include <algorithm>
#include <clocale>
#include <cstddef>
#include <limits>
#include <string>

namespace hs::bundle {
namespace {

constexpr std::int64_t kTarBlockBytes = 512;
constexpr char kTarPadding[kTarBlockBytes] = {};

}  // namespace

void LayerReader::Free::operator()(archive* reader) const { archive_read_free(reader); }

Result<void> LayerReader::Open(int fd) {
  // In a UTF-8 locale libarchive composes accents, and programs do not find their files by the names that they had.
  std::setlocale(LC_CTYPE, "C");
  packing_.reset(archive_read_new());
  tar_.reset(archive_read_new());
  if (!packing_ || !tar_) return Fail(Reaction::kRetryLater, "no memory to read the layer");
  for (const auto support :
       {archive_read_support_filter_gzip, archive_read_support_filter_zstd, archive_read_support_filter_bzip2,
        archive_read_support_filter_xz, archive_read_support_format_raw, archive_read_support_format_empty})
    support(packing_.get());
  archive_entry* whole = nullptr;
  int status = archive_read_open_fd(packing_.get(), fd, 256 << 10);
  if (status == ARCHIVE_OK) status = archive_read_next_header(packing_.get(), &whole);
  ended_ = status == ARCHIVE_EOF;
  packing_failed_ = !ended_ && status != ARCHIVE_OK;
  if (packing_failed_) return Damaged();

  archive_read_support_format_tar(tar_.get());
  archive_read_support_format_empty(tar_.get());
  const auto read = [](archive*, void* self, const void** bytes) -> la_ssize_t {
    return static_cast<LayerReader*>(self)->ReadUnpacked(bytes);
  };
  if (archive_read_open(tar_.get(), this, nullptr, read, nullptr) != ARCHIVE_OK) return Damaged();
  return {};
}

// Fills up the last block. Next makes sure that no entry reaches into the filling.
std::int64_t LayerReader::ReadUnpacked(const void** bytes) {
  if (ended_) return 0;
  std::size_t size = 0;
  la_int64_t offset = 0;
  const int status = archive_read_data_block(packing_.get(), bytes, &size, &offset);
  if (status == ARCHIVE_EOF) {
    ended_ = true;
    *bytes = kTarPadding;
    return (kTarBlockBytes - unpacked_bytes_ % kTarBlockBytes) % kTarBlockBytes;
  }
  if (status != ARCHIVE_OK) {
    packing_failed_ = true;
    return ARCHIVE_FATAL;
  }
  unpacked_bytes_ += static_cast<std::int64_t>(size);
  return static_cast<std::int64_t>(size);
}

Result<archive_entry*> LayerReader::Next() {
  archive_entry* entry = nullptr;
  const int status = archive_read_next_header(tar_.get(), &entry);
  if (packing_failed_) return Damaged();
  if (status == ARCHIVE_EOF) {
    if (ended_ && unpacked_bytes_ % kTarBlockBytes != 0 && entry_end_ > unpacked_bytes_)
      return BadInput("the layer is damaged: it is cut short inside its last entry");
    return nullptr;
  }
  // A warning is about a name that is not ASCII.
  if (status != ARCHIVE_OK && status != ARCHIVE_WARN) return Damaged();
  const std::int64_t start = archive_filter_bytes(tar_.get(), 0);
  entry_end_ = start + std::min<std::int64_t>(archive_entry_size(entry),
                                              std::numeric_limits<std::int64_t>::max() - start);
  return entry;
}

std::unexpected<Error> LayerReader::Damaged() const {
  const char* said = archive_error_string(packing_failed_ ? packing_.get() : tar_.get());
  const std::string why = said != nullptr ? said : "unknown error";
  const bool is_cut = why.starts_with("Truncated") || why.starts_with("truncated");
  return BadInput("the layer is damaged: " + (is_cut ? "it is cut short (" + why + ")" : why));
}

}  // namespace hs::bundle
