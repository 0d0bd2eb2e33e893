#include "runtime/agent/record_searcher.h"

#include <boost/asio/post.hpp>

#include "api/record/ask_record.h"
#include "core/record/holders.h"
#include "runtime/http/collector.h"
#include "wire/record/messages.h"

namespace hs {
namespace {

// A box that has just gone silent delays one answer by this much.
constexpr Duration kRecordConnectWait = 1s;
constexpr Duration kRecordSkipTime = 2s;
constexpr std::size_t kRecordResultBytesMax = 64 << 20;

}  // namespace

struct RecordSearcher::Search {
  std::shared_ptr<const RecordQuestion> question;
  std::function<void(ApiResponse)> done;
  bool has_follow_up = false;
  int queries_done = 0;
  record::Found all{};  // by the queries that have ended
  ApiResponse response{};
  // These belong to the current query.
  record::SearchRequest request{};
  record::Found found{};
  std::vector<NodeId> boxes_left{};

  void Add(record::SearchResult result) {
    request.unread = std::move(result.unread);
    record::Merge(found, std::move(result.found));
  }
  void AddGapOf(const std::string& box) {
    found.gaps.push_back("the recorded events and metrics on " + box +
                         " could not be read, so entries that are stored only on that box are missing");
  }
};

bool RecordSearcher::DiskHangs(NodeId box) const {
  const Member* member = box_.node().Members().Find(box);
  return member != nullptr && member->meta->roles.disk == DiskFault::kHung;
}

void RecordSearcher::Offload(std::function<void()> work, std::function<void()> next) {
  if (DiskHangs(self_)) {  // The thread may be blocked.
    work();
    return next();
  }
  if (!thread_) thread_.emplace(1);
  boost::asio::post(*thread_, [this, work = std::move(work), next = std::move(next)]() mutable {
    work();
    boost::asio::post(box_.loop(), [ended = std::move(work), next = std::move(next)] { next(); });
  });
}

void RecordSearcher::Answer(const ReadRecordCommand& command, std::function<void(ApiResponse)> done) {
  const auto& question = command.question;
  Start(std::make_shared<Search>(Search{question, std::move(done)}), question->query);
}

void RecordSearcher::Start(const std::shared_ptr<Search>& search, record::Query query) {
  const MemberTable& members = box_.node().Members();
  search->request = {std::move(query)};
  search->boxes_left = record::BoxesToSearch(members, self_);
  Offload(
      [this, search, hangs = DiskHangs(self_), name = NameOf(members, self_)] {
        if (hangs) return search->AddGapOf(name);
        auto result = folder_.Search(search->request);
        result ? search->Add(*std::move(result)) : search->AddGapOf(name);
      },
      [this, search] { AskNext(search); });
}

void RecordSearcher::AskNext(const std::shared_ptr<Search>& search) {
  if (search->boxes_left.empty()) return Finish(search);
  const NodeId box = search->boxes_left.front();
  std::erase(search->boxes_left, box);
  const std::string name = NameOf(box_.node().Members(), box);
  const Member* member = box_.node().Members().Find(box);
  const Time asked_at = ReadClocks().mono;
  std::erase_if(skipped_until_, [&](const auto& each) { return each.second <= asked_at; });
  if (member == nullptr || member->state != MemberState::kAlive || DiskHangs(box) ||
      skipped_until_.contains(box)) {
    search->AddGapOf(name);
    return AskNext(search);
  }
  auto answered = [this, search, box, name, asked_at](std::string bytes) {
    const Time now = ReadClocks().mono;
    if (bytes.empty() && now >= asked_at + kRecordConnectWait) skipped_until_[box] = now + kRecordSkipTime;
    Offload(
        [search, name, message = std::move(bytes)] {
          auto result = record::DecodeSearchResult(message);
          result ? search->Add(*std::move(result)) : search->AddGapOf(name);
        },
        [this, search] { AskNext(search); });
  };
  transport_.Call(box,
                  {.method = "POST",
                   .target = kRecordSearchPath,
                   .body = record::EncodeSearchRequest(search->request),
                   .connect_wait = kRecordConnectWait,
                   .silence_max = 8s},
                  std::make_shared<Collector>(std::move(answered), kRecordResultBytesMax));
}

void RecordSearcher::Finish(const std::shared_ptr<Search>& search) {
  if (record::MayLackHolders(box_.node().Members()))
    search->found.gaps.emplace_back(
        "several boxes do not answer, so entries that are stored only on those boxes are missing");
  if (record::HasDamage(search->request.unread))
    search->found.gaps.emplace_back(
        "a part of the recorded events and metrics is damaged, and no box has an intact copy of it");
  Offload(
      [search] {
        const RecordQuestion& question = *search->question;
        AddFindings(question, search->request.query, std::exchange(search->found, {}), search->all);
        if (auto next =
                question.follow_up ? question.follow_up(search->all, ++search->queries_done) : std::nullopt) {
          search->request.query = *std::move(next);
          search->has_follow_up = true;
        } else {
          search->response = question.answer(std::exchange(search->all, {}));
        }
      },
      [this, search] {
        if (std::exchange(search->has_follow_up, false)) return Start(search, search->request.query);
        search->done(std::move(search->response));
      });
}

void RecordSearcher::SearchForPeer(const SearchRecordCommand& command,
                                   std::function<void(ApiResponse)> done) {
  auto request = record::DecodeSearchRequest(command.request);
  if (!request)
    return done(
        ErrorResponse(400, "the request body is not a valid search of the recorded events and metrics"));
  if (DiskHangs(self_)) return done(ErrorResponse(503, "the disk of this box hangs"));
  const auto response = std::make_shared<ApiResponse>();
  Offload(
      [this, response, request = *std::move(request)] {
        const auto result = folder_.Search(request);
        *response = result ? ApiResponse{200, record::EncodeSearchResult(*result), "application/octet-stream"}
                           : ErrorResponse(result.error());
      },
      [response, done = std::move(done)] { done(std::move(*response)); });
}

}  // namespace hs
