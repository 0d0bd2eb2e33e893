#include "runtime/data/peers.h"

namespace hs {
namespace {

constexpr std::size_t kKeptMax = 8;
constexpr std::size_t kAnswerMax = 64u << 20;
constexpr auto kKeptFor = std::chrono::seconds(20);  // well below what the other side waits

}  // namespace

int StatusOf(const Error& error) {
  switch (error.reaction) {
    case Reaction::kFixInput:
      return 400;
    case Reaction::kRefuse:
      return 403;
    case Reaction::kRetryLater:
    case Reaction::kReconnect:
      break;
  }
  return 503;
}

Error ErrorOf(int status, std::string message) {
  if (message.empty()) message = "it answered " + std::to_string(status);
  if (status == 403 || status == 401) return {Reaction::kRefuse, std::move(message)};
  return {status < 500 ? Reaction::kFixInput : Reaction::kRetryLater, std::move(message)};
}

Result<HttpHead> Peers::Line::ReadResponse() {
  auto head = http_->ReadResponse();
  // 404: no such page. 413: a larger body than the agent takes.
  if (head && (head->status == 404 || head->status == 413))
    return Fail(Reaction::kReconnect, "homeostat-data does not run on " + to_.Short());
  return head;
}

void Peers::GiveBack(NodeId to, std::unique_ptr<HttpConnection> http) {
  const auto world = world_.Get();
  const WorldBox* box = FindBox(*world, to);
  if (box == nullptr) return;
  const std::lock_guard lock(mutex_);
  auto& kept = kept_[to];
  if (kept.size() < kKeptMax)
    kept.push_back({box->address, std::move(http), std::chrono::steady_clock::now()});
}

void Peers::CloseIdle() {
  const auto now = std::chrono::steady_clock::now();
  const std::lock_guard lock(mutex_);
  for (auto& [node, kept] : kept_)
    std::erase_if(kept, [&](const Kept& one) { return now - one.since >= kKeptFor; });
}

Result<Peers::Line> Peers::Dial(NodeId to, bool fresh) {
  const auto world = world_.Get();
  const WorldBox* box = FindBox(*world, to);
  if (box == nullptr) return Fail(Reaction::kReconnect, "there is no box " + to.Short() + " any more");
  if (!fresh) {
    const std::lock_guard lock(mutex_);
    auto& kept = kept_[to];
    while (!kept.empty()) {
      Kept last = std::move(kept.back());
      kept.pop_back();
      if (last.address == box->address && std::chrono::steady_clock::now() - last.since < kKeptFor)
        return Line(*this, to, std::move(last.http), true);
    }
  }
  auto stream = DialNode(box->address, tls_, world->cluster, to);
  if (!stream) return Fail(Reaction::kReconnect, box->name + ": " + stream.error().message);
  return Line(*this, to, std::make_unique<HttpConnection>(std::move(*stream)), false);
}

Result<std::string> Peers::Ask(NodeId to, std::string_view path, std::string_view body) {
  for (bool fresh = false; true; fresh = true) {
    Result<Line> line = Dial(to, fresh);
    if (!line) return std::unexpected(line.error());
    HttpConnection& http = line->http();
    if (!http.SendRequest("POST", path, {}, body.size()) || !http.Write(body)) {
      if (line->kept()) continue;
      return Fail(Reaction::kReconnect, "the connection to " + to.Short() + " broke");
    }
    const auto head = line->ReadResponse();
    if (!head && line->kept()) continue;
    if (!head) return std::unexpected(head.error());
    auto answer = http.ReadAll(kAnswerMax);
    if (!answer) return std::unexpected(answer.error());
    if (head->status != 200) return std::unexpected(ErrorOf(head->status, std::move(*answer)));
    return answer;
  }
}

}  // namespace hs
