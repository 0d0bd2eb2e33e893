#include "runtime/audit/audit_folder.h"

#include <sys/stat.h>

#include <algorithm>

#include "runtime/crypto/primitives.h"
#include "runtime/os/files.h"
#include "wire/audit/audit_codec.h"

namespace hs {
namespace {

bool AppendAt(const Fd& file, std::string_view bytes, WallMs newest_ms) {
  if (!file || !WriteAll(file.get(), bytes)) return false;
  const timespec times[2] = {{0, UTIME_OMIT}, {newest_ms / 1000, newest_ms % 1000 * 1'000'000}};
  (void)::futimens(file.get(), times);
  return true;
}

bool HasName(const Fd& file) {
  struct stat about {};
  return file && ::fstat(file.get(), &about) == 0 && about.st_nlink > 0;
}

}  // namespace

std::string AuditFolder::PathOf(SegmentId id) const { return path_ + "/" + SegmentFileName(id); }

Fd AuditFolder::OpenToAppend(SegmentId id) const {
  (void)::mkdir(path_.c_str(), 0700);
  return Fd(::open(PathOf(id).c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600));
}

void AuditFolder::Add(const AuditEntry& entry) {
  OwnSegment& own = own_.at(static_cast<std::size_t>(entry.kind));
  own.segment.id.kind = entry.kind;
  if (own.waiting.size() >= kAuditSegmentBytes && !Flush(own)) return;
  own.waiting += AuditLine(entry);
  own.waiting_ms = std::max(own.waiting_ms, entry.id.at_ms);
}

Result<void> AuditFolder::Flush() {
  Result<void> all;
  for (OwnSegment& own : own_) {
    if (auto written = Flush(own); !written) all = std::move(written);
  }
  return all;
}

Result<void> AuditFolder::Flush(OwnSegment& own) {
  if (own.waiting.empty()) return {};
  AuditSegment& segment = own.segment;
  if (segment.size >= kAuditSegmentBytes || !HasName(own.file)) {
    Prune();
    segment = {{segment.id.kind, RandomU64()}};
    own.file = OpenToAppend(segment.id);
  }
  segment.newest_ms = std::max(segment.newest_ms, own.waiting_ms);
  if (!AppendAt(own.file, own.waiting, segment.newest_ms)) {
    auto failure = SystemError("cannot write to " + path_);
    own.file.Close();  // it may end in half a line
    if (segment.size == 0) (void)::unlink(PathOf(segment.id).c_str());
    return failure;
  }
  segment.size += own.waiting.size();
  own.waiting.clear();
  own.waiting_ms = 0;
  return {};
}

std::vector<AuditSegment> AuditFolder::List() const {
  std::vector<AuditSegment> segments;
  for (const std::filesystem::path& file : PathsIn(path_)) {
    const auto id = ParseSegmentFileName(file.filename().native());
    struct stat about {};
    if (!id || ::stat(file.c_str(), &about) != 0 || !S_ISREG(about.st_mode)) continue;
    segments.push_back({*id, static_cast<std::uint64_t>(about.st_size),
                        about.st_mtim.tv_sec * 1000 + about.st_mtim.tv_nsec / 1'000'000});
  }
  return segments;
}

std::vector<AuditSegment> AuditFolder::Prune() const {
  std::vector<AuditSegment> segments = List();
  for (const SegmentId id : SurplusSegments(segments)) {
    (void)::unlink(PathOf(id).c_str());
    std::erase_if(segments, [id](const AuditSegment& segment) { return segment.id == id; });
  }
  return segments;
}

void AuditFolder::Sync(const std::vector<AuditSegment>& segments) {
  std::map<SegmentId, std::uint64_t> sizes;
  bool has_new = false;
  for (const AuditSegment& segment : segments) {
    sizes[segment.id] = segment.size;
    if (!synced_ || (*synced_)[segment.id] == segment.size) continue;
    has_new = has_new || (*synced_)[segment.id] == 0;
    const Fd file(::open(PathOf(segment.id).c_str(), O_WRONLY | O_CLOEXEC));
    if (!file || ::fsync(file.get()) != 0) sizes.erase(segment.id);
  }
  if (has_new) (void)SyncFolder(path_);
  synced_ = std::move(sizes);
}

Result<void> AuditFolder::ReadBytes(std::vector<AuditPiece>& pieces) const {
  for (AuditPiece& piece : pieces) {
    if (piece.length == 0) continue;
    const std::string path = PathOf(piece.segment.id);
    const Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    piece.bytes.resize(piece.length);
    if (!file || ::pread(file.get(), piece.bytes.data(), piece.length, static_cast<off_t>(piece.offset)) !=
                     std::ssize(piece.bytes))
      return SystemError("cannot read " + path);
  }
  return {};
}

Result<AuditReceipt> AuditFolder::Store(std::vector<AuditPiece> pieces) const {
  AuditIntake intake = PlanIntake(List(), std::move(pieces));
  for (const AuditPiece& piece : intake.appends) {
    const Fd file = OpenToAppend(piece.segment.id);
    if (file && ::lseek(file.get(), 0, SEEK_END) != static_cast<off_t>(piece.offset))
      return Fail(Reaction::kRetryLater, PathOf(piece.segment.id) + " was deleted meanwhile");
    if (!AppendAt(file, piece.bytes, piece.segment.newest_ms)) return SystemError("cannot write to " + path_);
  }
  if (!intake.appends.empty()) Prune();
  return std::move(intake.receipt);
}

Result<std::vector<AuditEntry>> AuditFolder::Search(const AuditQuery& query) const {
  constexpr WallMs kFileTimeStepMs = 2000;  // of the coarsest file systems
  AuditSearch search(query);
  for (const OwnSegment& own : own_) SearchAuditLines(own.waiting, search);
  std::vector<AuditSegment> segments = List();
  SortNewestFirst(segments);
  for (const AuditSegment& segment : segments) {
    if (!search.Wants(segment.newest_ms + kFileTimeStepMs)) break;
    const std::string path = PathOf(segment.id);
    const auto lines = ReadFile(path, kAuditKindBytes);
    if (!lines && errno != ENOENT) return std::unexpected(lines.error());
    if (lines) SearchAuditLines(*lines, search);
  }
  return search.Entries();
}

}  // namespace hs
