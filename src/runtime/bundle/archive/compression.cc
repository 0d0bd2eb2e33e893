#include "runtime/bundle/archive/compression.h"

#include <archive.h>
#include <archive_entry.h>
#include <fcntl.h>
#include <zlib.h>

namespace hs::bundle {

void Decompressor::Free::operator()(archive* reader) const { archive_read_free(reader); }
void Decompressor::Free::operator()(gzFile_s* file) const { gzclose(file); }

Decompressor::Decompressor(int fd)
    : gzip_(gzdopen(fcntl(fd, F_DUPFD_CLOEXEC, 3), "rb")), buffer_(256 << 10) {}

Result<void> Decompressor::Open() {
  others_.reset(archive_read_new());
  if (!gzip_ || !others_) return Fail(Reaction::kRetryLater, "it cannot be opened");
  gzbuffer(gzip_.get(), 64 << 10);
  for (const auto support :
       {archive_read_support_filter_zstd, archive_read_support_filter_bzip2, archive_read_support_filter_xz,
        archive_read_support_format_raw, archive_read_support_format_empty})
    support(others_.get());
  const auto fetch = [](archive*, void* self, const void** bytes) -> la_ssize_t {
    return static_cast<Decompressor*>(self)->ReadGzip(bytes);
  };
  archive_entry* whole = nullptr;
  int status = archive_read_open(others_.get(), this, nullptr, fetch, nullptr);
  if (status == ARCHIVE_OK) status = archive_read_next_header(others_.get(), &whole);
  ended_ = status == ARCHIVE_EOF;
  if (!gzip_failure_.empty() || (!ended_ && status != ARCHIVE_OK)) return Failure();
  return {};
}

std::ptrdiff_t Decompressor::ReadGzip(const void** bytes) {
  *bytes = buffer_.data();
  const int got = gzread(gzip_.get(), buffer_.data(), static_cast<unsigned>(buffer_.size()));
  int code = Z_OK;
  const std::string_view said = gzerror(gzip_.get(), &code);
  if (code == Z_OK) return got;
  // zlib's message begins with "<fd:N>: ".
  gzip_failure_ = code == Z_BUF_ERROR ? "truncated gzip input" : said.substr(said.find(' ') + 1);
  return ARCHIVE_FATAL;
}

Result<std::size_t> Decompressor::Read(char* bytes, std::size_t size) {
  if (!others_) {
    if (const auto opened = Open(); !opened) return std::unexpected(opened.error());
  }
  std::size_t filled = 0;
  while (filled < size && !ended_) {
    if (ready_.empty()) {
      const void* block = nullptr;
      std::size_t block_size = 0;
      la_int64_t offset = 0;
      const int status = archive_read_data_block(others_.get(), &block, &block_size, &offset);
      ended_ = status == ARCHIVE_EOF;
      if (!gzip_failure_.empty() || (!ended_ && status != ARCHIVE_OK)) return Failure();
      if (ended_) break;
      ready_ = {static_cast<const char*>(block), block_size};
    }
    const std::size_t copied = ready_.copy(bytes + filled, size - filled);
    ready_.remove_prefix(copied);
    filled += copied;
  }
  return filled;
}

std::unexpected<Error> Decompressor::Failure() const {
  const char* said = archive_error_string(others_.get());
  const std::string why = !gzip_failure_.empty() ? gzip_failure_
                          : said != nullptr      ? said
                                                 : "its compression is not valid";
  const bool is_cut = why.starts_with("Truncated") || why.starts_with("truncated");
  return BadInput(is_cut ? "it is cut short (" + why + ")" : why);
}

void Compressor::Free::operator()(archive* writer) const { archive_write_free(writer); }

Result<void> Compressor::Open(int fd, const std::string& pack) {
  writer_.reset(archive_write_new());
  const std::unique_ptr<archive_entry, void (*)(archive_entry*)> whole(archive_entry_new(),
                                                                       archive_entry_free);
  if (!writer_ || !whole) return Failure();
  archive_entry_set_filetype(whole.get(), AE_IFREG);
  const int filter = pack == "gzip"   ? archive_write_add_filter_gzip(writer_.get())
                     : pack == "zstd" ? archive_write_add_filter_zstd(writer_.get())
                     : pack == "xz"   ? archive_write_add_filter_xz(writer_.get())
                     : pack.empty()   ? ARCHIVE_OK
                                      : ARCHIVE_FATAL;
  const bool ready = filter == ARCHIVE_OK && archive_write_set_format_raw(writer_.get()) == ARCHIVE_OK &&
                     archive_write_set_bytes_per_block(writer_.get(), 64 << 10) == ARCHIVE_OK &&
                     archive_write_set_bytes_in_last_block(writer_.get(), 1) == ARCHIVE_OK &&
                     archive_write_open_fd(writer_.get(), fd) == ARCHIVE_OK &&
                     archive_write_header(writer_.get(), whole.get()) == ARCHIVE_OK;
  return ready ? Result<void>() : Failure();
}

Result<void> Compressor::Write(std::string_view bytes) {
  if (bytes.empty() || archive_write_data(writer_.get(), bytes.data(), bytes.size()) == std::ssize(bytes))
    return {};
  return Failure();
}

Result<void> Compressor::Close() {
  return archive_write_close(writer_.get()) == ARCHIVE_OK ? Result<void>() : Failure();
}

std::unexpected<Error> Compressor::Failure() const {
  const char* why = writer_ ? archive_error_string(writer_.get()) : nullptr;
  return Fail(Reaction::kRetryLater,
              std::string("the archive cannot be written: ") + (why != nullptr ? why : "unknown error"));
}

}  // namespace hs::bundle
