#include "runtime/agent/record_host.h"

#include <boost/asio/post.hpp>

#include "api/find.h"
#include "api/logs/log_part.h"
#include "api/record/ask_record.h"
#include "base/text.h"
#include "runtime/agent/log.h"
#include "runtime/http/collector.h"
#include "runtime/logs/log_scanner.h"
#include "wire/audit/audit_codec.h"

namespace hs {
namespace {

constexpr Duration kRecordTrimInterval = 2s;
constexpr std::size_t kRecordWritesWaitingMax = 256;  // while the disk hangs

std::vector<record::OutputLine> LastOutputOf(const std::filesystem::path& data_dir, const Event& failure) {
  LogScanner scanner(data_dir, {.names = {failure.subject}, .lines = record::kOutputLines});
  std::string part;
  while (scanner.Step(failure.at_ms, part) == LogScanner::Next::kMore) continue;
  std::vector<record::OutputLine> lines;
  for (const std::string_view text : Split(part, '\n')) {
    const auto line = ParseLogRecord(text);
    if (line && line->kind == LogRecord::kLine && lines.size() < record::kOutputLines)
      lines.push_back({line->number, failure.subject, 0, failure.node, std::string(line->text)});
  }
  return lines;
}

void AddOutputOfFailures(const std::filesystem::path& data_dir, NodeId self,
                         std::vector<record::Entry>& entries) {
  const std::size_t before = entries.size();
  for (std::size_t i = 0; i < before; ++i) {
    const auto* event = std::get_if<record::OrderedEvent>(&entries[i].body);
    if (event == nullptr || event->node != self || !record::WantsOutput(*event)) continue;
    auto lines = LastOutputOf(data_dir, *event);
    if (!lines.empty()) entries.push_back(record::OutputEntry(entries[i], std::move(lines)));
  }
}

}  // namespace

RecordHost::RecordHost(BoxDriver& box, Transport& transport, record::Recorder& recorder, NodeId self,
                       const std::string& data_dir)
    : box_(box), transport_(transport), recorder_(recorder), self_(self), folder_(data_dir) {
  OnDisk([this] { OnLoop([this, segments = writer_.List()] { ReportRestart(segments); }); });
}

RecordHost::~RecordHost() {
  Write(recorder_.TakeAll());
  disk_.join();
}

void RecordHost::OnDisk(std::function<void()> work) { boost::asio::post(disk_, std::move(work)); }
void RecordHost::OnLoop(std::function<void()> work) { boost::asio::post(box_.loop(), std::move(work)); }

void RecordHost::Report(const std::string& kind, const std::string& cause, Reason reason) {
  box_.Feed(Input(Happened{{kind, NameOf(box_.node().Members(), self_), cause, std::move(reason)}}));
}

// When all boxes lose power, no other event shows it.
void RecordHost::ReportRestart(const std::vector<AuditSegment>& segments) {
  WallMs end_ms = 0;
  for (const AuditSegment& segment : segments) {
    const record::Tier tier = record::TierOf(segment.id);
    // Counts and measurements carry the end of their second, which the agent may not have reached.
    const WallMs alive_ms = segment.newest_ms - (tier >= record::Tier::kRequests ? 999 : 0);
    if (tier <= record::Tier::kSeconds) end_ms = std::max(end_ms, std::min(alive_ms, WallNow() - 1000));
  }
  if (end_ms == 0) return;
  Report("node.restarted",
         "its agent has restarted; the last event or metric before the restart was recorded at " +
             WhenText(end_ms),
         {ReasonCode::kRecordEnded, std::to_string(end_ms)});
}

void RecordHost::AddOwnEvent(const Event& event) {
  recorder_.AddEvent({event, orders_.Next(event)});
  replicator_.NoteOwnEvent(event);
  if (record::IsRoutine(event) || std::exchange(write_posted_, true)) return;
  OnLoop([this] {
    write_posted_ = false;
    if (writes_waiting_ == 0) Write(recorder_.TakeDue(WallNow()));
  });
}

void RecordHost::Poll() {
  const Time now = ReadClocks().mono;
  const Node& node = box_.node();
  for (auto& event : witness_.Step(WallNow(), node.Members(), self_, [&node] { return node.Events(); }))
    recorder_.AddEvent(std::move(event));
  if (now >= trim_at_) Trim();
  Write(recorder_.TakeDue(WallNow()));
  const bool is_round = replicator_.TakeRoundDue(now, node.Members());
  if (!is_round) {
    Send(replicator_.Retry(now, node.Members()));
  } else if (writes_waiting_ > 0) {
    round_awaits_write_ = true;
  } else {
    StartCopies();
  }
  if (!replicator_.TakeListingDue(now, node.Members())) return;
  OnDisk([this, is_round] {
    OnLoop([this, is_round, segments = writer_.List()] {
      replicator_.OfferAll(segments);
      if (is_round) StartCopies();
    });
  });
}

void RecordHost::Write(std::vector<record::Entry> entries) {
  if (entries.empty() || writes_waiting_ >= kRecordWritesWaitingMax) return;
  ++writes_waiting_;
  OnDisk([this, entries = std::move(entries)]() mutable {
    AddOutputOfFailures(folder_.path().parent_path(), self_, entries);
    const bool is_urgent = std::ranges::any_of(entries, record::IsUrgent);
    const auto grown = writer_.Append(entries);
    OnLoop([this, is_urgent, grown, failure = writer_.failure()] {
      if (!std::exchange(write_fails_, !failure.empty()) && write_fails_)
        Log("events and metrics cannot be written to disk, so some are lost: {}", failure);
      replicator_.OfferOwn(grown);
      if (std::exchange(round_awaits_write_, false) || is_urgent || replicator_.is_ending()) StartCopies();
      if (--writes_waiting_ == 0) Write(recorder_.TakeDue(WallNow()));
    });
    writer_.Sync();
  });
}

void RecordHost::Trim() {
  trim_at_ = kNever;
  OnDisk([this, now_ms = WallNow()] {
    OnLoop([this, freed = writer_.Trim(now_ms)] {
      const Time now = ReadClocks().mono;
      trim_at_ = now + kRecordTrimInterval;
      if (freed == 0 || now < shortage_report_at_) return;
      shortage_report_at_ = now + 1h;
      Report("record.trimmed", fmt::format("its disk is short of space, so it deleted the oldest {} KiB of "
                                           "its copy of the recorded events and metrics",
                                           freed >> 10));
    });
  });
}

void RecordHost::StartCopies() { Send(replicator_.StartCopies(ReadClocks().mono, box_.node().Members())); }

void RecordHost::Send(record::Replicator::Sends sends) {
  for (AuditCopier::Send& due : sends) {
    const auto answered = [this, number = due.number](const std::string& receipt) {
      Send(replicator_.Answered(ReadClocks().mono, box_.node().Members(), number,
                                DecodeAuditReceipt(receipt)));
    };
    OnDisk([this, answered, send = std::move(due)]() mutable {
      std::string body = folder_.ReadBytes(send.pieces) ? EncodeAuditPieces(send.pieces) : "";
      OnLoop([this, answered, to = send.to, body = std::move(body)] {
        if (body.empty()) {
          replicator_.ListAgain();
          return answered("");
        }
        transport_.Call(to, {.method = "POST", .target = kRecordCopiesPath, .body = body, .silence_max = 10s},
                        std::make_shared<Collector>(answered));
      });
    });
  }
}

void RecordHost::Store(const CopyRecordCommand& command, std::function<void(ApiResponse)> done) {
  auto pieces = DecodeAuditPieces(command.pieces);
  if (!pieces)
    return done(ErrorResponse(400, "the request body contains no valid recorded events or metrics"));
  replicator_.NoteReceived(ReadClocks().mono);
  OnDisk([this, now_ms = WallNow(), pieces = *std::move(pieces), done = std::move(done)]() mutable {
    OnLoop([receipt = writer_.Store(now_ms, std::move(pieces)), done = std::move(done)] {
      if (!receipt) return done(ErrorResponse(receipt.error()));
      done({200, EncodeAuditReceipt(*receipt), "application/octet-stream"});
    });
    writer_.Sync();
  });
}

}  // namespace hs
