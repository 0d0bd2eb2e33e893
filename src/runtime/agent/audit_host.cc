#include "runtime/agent/audit_host.h"

#include <boost/asio/post.hpp>

#include "api/audit/audit_handlers.h"
#include "runtime/agent/clock.h"
#include "runtime/agent/log.h"
#include "runtime/crypto/primitives.h"
#include "runtime/http/collector.h"
#include "wire/audit/audit_codec.h"

namespace hs {
namespace {

constexpr Duration kAuditScanEvery = 60s;  // the news of homeostat-data can be lost
constexpr Duration kAuditScansAfterNews = 3s;
constexpr Duration kAuditPassOnAfter = 10s;  // by then the writer has reached the other holders itself
constexpr Duration kAuditCallSilence = 10s;
constexpr const char* kAuditBytesType = "application/octet-stream";

// One search on several boxes.
struct AuditReading {
  AuditSearch search;
  std::function<void(ApiResponse)> done;
  std::size_t boxes_left = 0;
  AuditGaps gaps{};

  void Take(const std::string& box, std::string_view part) {
    if (!SearchAuditPart(part, search)) gaps.silent.push_back(box);
    if (--boxes_left == 0) done(AuditShown(search.Entries(), gaps));
  }
};

}  // namespace

AuditHost::AuditHost(BoxDriver& box, Transport& transport, NodeId self, const std::string& data_dir)
    : box_(box),
      transport_(transport),
      self_(self),
      copier_(self),
      serial_(RandomU64() >> 16),
      folder_(data_dir) {
  Look();
}

AuditHost::~AuditHost() { disk_.join(); }

void AuditHost::OnDisk(std::function<void()> work) { boost::asio::post(disk_, std::move(work)); }
void AuditHost::OnLoop(std::function<void()> work) { boost::asio::post(box_.loop(), std::move(work)); }

std::vector<AuditSegment> AuditHost::FlushAndPrune() {
  const auto written = folder_.Flush();
  if (!written && !disk_fails_)
    OnLoop([why = written.error().message] {
      Log("the audit log cannot be written to disk, so new entries are buffered in memory: {}", why);
    });
  disk_fails_ = !written;
  return folder_.Prune();
}

AuditId AuditHost::Record(AuditEntry entry, std::function<void()> copied) {
  if (!entry.amends) entry.id = {ReadClocks().wall_ms, ++serial_};
  entry.box = NameOf(box_.node().Members(), self_);
  scan_at_ = {};
  OnDisk([this, entry, copied = std::move(copied)]() mutable {
    folder_.Add(entry);
    auto held = FlushAndPrune();
    OnLoop([this, held = std::move(held), own = folder_.Own(entry.kind), copied = std::move(copied)] {
      if (copied) awaited_.emplace_back(own, copied);
      copier_.Hold(held);
      Step();
    });
  });
  return entry.id;
}

void AuditHost::NoteDataEntries() {
  scans_until_ = ReadClocks().mono + kAuditScansAfterNews;
  Look();
}

void AuditHost::Look() {
  const Time now = ReadClocks().mono;
  if (scanning_ || (now < scan_at_ && now > scans_until_)) return Step();
  scanning_ = true;
  scan_at_ = now <= scans_until_ ? now : now + kAuditScanEvery;
  OnDisk([this] {
    const auto held = FlushAndPrune();
    folder_.Sync(held);
    OnLoop([this, held] {
      scanning_ = false;
      copier_.Hold(held);
      Step();
    });
  });
}

void AuditHost::Step() {
  for (AuditCopier::Send& send : copier_.Step(ReadClocks().mono, box_.node().Members()))
    Send(std::move(send));
  for (auto& [segment, copied] : std::exchange(awaited_, {})) {
    if (copier_.AwaitsCopy(segment)) {
      awaited_.emplace_back(segment, std::move(copied));
    } else {
      copied();
    }
  }
}

void AuditHost::Send(AuditCopier::Send send) {
  const auto answered = [this, number = send.number](const std::string& receipt) {
    copier_.Answered(ReadClocks().mono, number, DecodeAuditReceipt(receipt));
    Step();
  };
  OnDisk([this, answered, send = std::move(send)]() mutable {
    std::string body = folder_.ReadBytes(send.pieces) ? EncodeAuditPieces(send.pieces) : "";
    OnLoop([this, answered, to = send.to, body = std::move(body)] {
      if (!body.empty())
        return Call(to, {.method = "POST", .target = kAuditCopiesPath, .body = body}, answered);
      scan_at_ = {};  // a segment was deleted
      answered("");
    });
  });
}

void AuditHost::Call(NodeId node, HttpCall call, std::function<void(std::string)> done) {
  call.silence_max = kAuditCallSilence;
  transport_.Call(node, std::move(call), std::make_shared<Collector>(std::move(done)));
}

void AuditHost::Copy(const CopyAuditCommand& command, std::function<void(ApiResponse)> done) {
  auto pieces = DecodeAuditPieces(command.pieces);
  if (!pieces) return done(ErrorResponse(400, "the request body contains no valid audit log entries"));
  scan_at_ = std::min(scan_at_, ReadClocks().mono + kAuditPassOnAfter);
  OnDisk([this, pieces = *std::move(pieces), done = std::move(done)]() mutable {
    OnLoop([receipt = folder_.Store(std::move(pieces)), done = std::move(done)] {
      if (!receipt) return done(ErrorResponse(receipt.error()));
      done({200, EncodeAuditReceipt(*receipt), kAuditBytesType});
    });
  });
}

void AuditHost::Read(const ReadAuditCommand& command, std::function<void(ApiResponse)> done) {
  const auto search_here = [&](std::function<void(std::string)> take) {
    OnDisk([this, query = command.query, take = std::move(take)]() mutable {
      const auto entries = folder_.Search(query);
      OnLoop([part = entries ? EncodeAuditPart(*entries) : "", take = std::move(take)] { take(part); });
    });
  };
  if (command.part)
    return search_here([done](std::string part) { done({200, std::move(part), kAuditBytesType}); });
  const MemberTable& members = box_.node().Members();
  std::vector<NodeId> others = RankForAudit(members, kAuditBoxesSearched);
  std::erase(others, self_);
  const auto reading = std::make_shared<AuditReading>(
      AuditReading{AuditSearch(command.query), std::move(done), others.size() + 1, GapsAmong(members)});
  const auto taker = [&](NodeId node) {
    return [reading, name = NameOf(members, node)](const std::string& part) { reading->Take(name, part); };
  };
  search_here(taker(self_));
  for (const NodeId node : others) Call(node, {.target = AuditPartTarget(command.query)}, taker(node));
}

}  // namespace hs
