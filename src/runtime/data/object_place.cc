// Giving copies to the boxes that should have them.
#include <fcntl.h>

#include <algorithm>

#include "core/data/coverage.h"
#include "runtime/data/each_node.h"
#include "runtime/data/object_store.h"
#include "runtime/os/fd.h"
#include "wire/data/packing.h"

namespace hs {
namespace {

constexpr std::size_t kMessageMax = 8u << 20;  // of small objects
constexpr std::size_t kPlacePiece = 256u << 10;
constexpr int kVersionTries = 5;
constexpr std::size_t kMarkedMax = 100'000;  // markers that are remembered as written

Result<std::vector<std::optional<ObjectRecord>>> ReadBetter(const std::string& answer, std::size_t count) {
  auto rows = DecodeRows(answer);
  if (!rows) return std::unexpected(rows.error());
  if (rows->size() != count) return Fail(Reaction::kRetryLater, "the other box answered something else");
  std::vector<std::optional<ObjectRecord>> better;
  for (auto& row : *rows) better.push_back(row ? std::optional(std::move(row->record)) : std::nullopt);
  return better;
}

bool SendWhole(HttpConnection& http, int file) {
  std::string piece(kPlacePiece, '\0');
  while (true) {
    const ssize_t got = ::read(file, piece.data(), piece.size());
    if (got < 0) return false;
    if (got == 0) return true;
    if (!http.Write(std::string_view(piece).substr(0, static_cast<std::size_t>(got)))) return false;
  }
}

}  // namespace

ObjectStore::Answers ObjectStore::StoreHere(const Orders& orders) {
  std::vector<NewCopy> copies;
  for (const Placing* order : orders) {
    NewCopy copy{order->record, order->bytes, {}, 0, order->only_if_absent};
    if (!order->file.empty()) {
      copy.draft = local_store_.NewDraft();
      std::error_code failure;
      std::filesystem::create_hard_link(order->file, copy.draft, failure);
      // A part that waits in memory, since the disk is full, cannot stay on it either.
      const std::string full = failure ? local_store_.FullFor(order->record.size) : "";
      if (failure)
        return Fail(Reaction::kRetryLater, full.empty() ? "cannot keep a copy: " + failure.message() : full);
    }
    copies.push_back(std::move(copy));
  }
  return local_store_.Store(std::move(copies));
}

// A large one goes alone: its record, then its bytes.
ObjectStore::Answers ObjectStore::StoreFile(NodeId node, const Placing& order) {
  const Fd file(::open(order.file.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file) return Fail(Reaction::kRetryLater, "the content of " + order.record.name + " is gone");
  const std::string word = EncodeStores({{order.record, {}, order.only_if_absent}});
  const std::string head = Packer().Text(word).Take();
  for (bool fresh = false; true; fresh = true) {
    auto line = peers_.Dial(node, fresh);
    if (!line) return std::unexpected(line.error());
    HttpConnection& http = line->http();
    ::lseek(file.get(), 0, SEEK_SET);
    http.SendRequest("POST", kFilePath, {}, head.size() + order.record.size);
    const bool sent = http.Write(head) && SendWhole(http, file.get());
    // One that refuses does not wait for all bytes.
    const auto answer = line->ReadResponse();
    if (!answer && line->kept()) continue;
    if (!answer) return std::unexpected(answer.error());
    const auto body = http.ReadAll(1u << 20);
    if (!body) return std::unexpected(body.error());
    if (answer->status != 200) return std::unexpected(ErrorOf(answer->status, *body));
    if (!sent) return Fail(Reaction::kReconnect, "the connection to " + node.Short() + " broke");
    return ReadBetter(*body, 1);
  }
}

ObjectStore::Answers ObjectStore::StoreAt(NodeId node, const Orders& orders) {
  if (node == Self()) return StoreHere(orders);
  std::vector<std::optional<ObjectRecord>> better(orders.size());
  for (std::size_t i = 0; i < orders.size();) {
    if (!orders[i]->file.empty()) {
      auto answer = StoreFile(node, *orders[i]);
      if (!answer) return answer;
      better[i++] = std::move(answer->front());
      continue;
    }
    const std::size_t first = i;
    std::vector<StoreWord> words;
    for (std::size_t bytes = 0; i < orders.size() && orders[i]->file.empty() && bytes < kMessageMax; ++i) {
      words.push_back({orders[i]->record, orders[i]->bytes, orders[i]->only_if_absent});
      bytes += orders[i]->bytes.size() + 200;
    }
    const auto answer = peers_.Ask(node, kStorePath, EncodeStores(words));
    auto rows = answer ? ReadBetter(*answer, words.size()) : std::unexpected(answer.error());
    if (!rows) return rows;
    std::ranges::move(*rows, better.begin() + static_cast<std::ptrdiff_t>(first));
  }
  return better;
}

// The last box's words when one refused or was not reached.
Result<void> ObjectStore::PlaceRound(std::map<NodeId, Orders>& orders) {
  std::map<NodeId, std::pair<Orders, Answers>> work;
  for (auto& [node, own] : orders) work.emplace(node, std::pair(std::move(own), Answers{}));
  AtEachNode(work, [this](NodeId node, auto& entry) { entry.second = StoreAt(node, entry.first); });
  Result<void> result;
  const auto world = world_.Get();
  for (auto& [node, entry] : work) {
    auto& [own, answers] = entry;
    if (!answers) {
      const WorldBox* box = FindBox(*world, node);
      const std::string who = (box == nullptr ? node.Short() : box->name) + ": ";
      const std::string& why = answers.error().message;
      result = Fail(answers.error().reaction, (why.starts_with(who) ? "" : who) + why);
      continue;
    }
    for (std::size_t i = 0; i < own.size(); ++i) own[i]->tracker.Answered(node, std::move((*answers)[i]));
  }
  return result;
}

Result<void> ObjectStore::Place(const Orders& all) {
  const auto world = world_.Get();
  for (Placing* order : all) order->tracker = PutTracker(order->record, order->only_if_absent, *world);
  Result<void> last;
  while (true) {
    std::map<NodeId, Orders> orders;
    for (Placing* order : all) {
      for (const NodeId& node : order->tracker.NextRound()) orders[node].push_back(order);
    }
    if (orders.empty()) break;
    if (auto placed = PlaceRound(orders); !placed) {
      last = placed;
      refused_ = true;
    }
  }
  for (const Placing* order : all) {
    if (order->tracker.better()) continue;
    const std::uint32_t made = order->tracker.copies();
    if (made == 0) return last ? Fail(Reaction::kRetryLater, "no box that takes copies answers") : last;
    if (order->accepts_fewer) continue;
    if (auto enough = CheckCopies(order->record, made, *world, last ? "" : last.error().message); !enough)
      return enough;
  }
  return {};
}

bool ObjectStore::IsMarked(const std::string& marker) {
  const std::lock_guard lock(mutex_);
  return marked_.contains(marker);
}

Result<void> ObjectStore::MarkFolders(const std::vector<const ObjectRecord*>& records) {
  std::map<std::string, Placing> markers;
  for (const ObjectRecord* record : records) {
    auto marker = MarkerFor(*record);
    if (marker && !IsMarked(marker->name))
      markers.try_emplace(marker->name, Placing{.record = *marker, .accepts_fewer = true});
  }
  if (markers.empty()) return {};
  Orders orders;
  for (auto& [name, placing] : markers) orders.push_back(&placing);
  if (auto placed = Place(orders); !placed) return placed;
  const auto world = world_.Get();
  const std::lock_guard lock(mutex_);
  if (marked_.size() >= kMarkedMax) marked_.clear();
  for (const auto& [name, placing] : markers) {
    if (placing.tracker.copies() >= CopiesNeeded(placing.record, *world)) marked_.insert(name);
  }
  return {};
}

// A put is never older than what it replaces, whichever clock was wrong.
Result<void> ObjectStore::PlaceNewest(const Orders& all) {
  std::vector<const ObjectRecord*> records;
  std::set<std::string> checked;  // markers
  for (const Placing* order : all) {
    records.push_back(&order->record);
    const auto marker = MarkerFor(order->record);
    if (!marker || IsMarked(marker->name) || !checked.insert(marker->name).second) continue;
    if (auto safe = CheckWeakening(*world_.Get(), order->record, Lister()); !safe) return safe;
  }
  if (auto marked = MarkFolders(records); !marked) return marked;
  Orders left = all;
  for (int i = 0; i < kVersionTries && !left.empty(); ++i) {
    if (auto placed = Place(left); !placed) return placed;
    std::erase_if(left, [this](Placing* order) {
      const auto& better = order->tracker.better();
      const bool first = order->first || order->only_if_absent;
      const auto version = better ? VersionAbove(*better, first, world_.NowUs()) : std::nullopt;
      if (version) order->record.version = *version;
      return !version;
    });
  }
  if (!left.empty())
    return Fail(Reaction::kRetryLater, left.front()->record.name + " is written by others all the time");
  return {};
}

Result<PutResult> ObjectStore::PlaceOne(Placing placing) {
  if (auto placed = PlaceNewest({&placing}); !placed) return std::unexpected(placed.error());
  return ResultOf(placing);
}

Result<PutResult> ObjectStore::ResultOf(const Placing& placing) {
  if (placing.tracker.better()) return FoundInstead(*placing.tracker.better(), placing.accepts_fewer);
  return PutResult{placing.record, true, placing.tracker.copies()};
}

// What is there may come from an earlier try of the same put, which was told that it had too few copies.
Result<PutResult> ObjectStore::FoundInstead(const ObjectRecord& record, bool accepts_fewer) {
  const auto copies = EnsureCopies(record);
  if (!copies && !accepts_fewer) return std::unexpected(copies.error());
  return PutResult{record, false, copies.value_or(1)};
}

Result<std::uint32_t> ObjectStore::EnsureCopies(const ObjectRecord& record) {
  const auto world = world_.Get();
  const std::uint32_t needed = CopiesNeeded(record, *world);
  const auto seen = LookAll({record.name}, needed > 2).front();
  const bool same = seen && seen->record == record;
  if ((seen && Replaces(seen->record, record)) || (same && !seen->listed.empty()))
    return needed;  // or in the store
  std::set<NodeId> holders;
  if (same) holders.insert(seen->holders.begin(), seen->holders.end());
  std::string why;
  PutTracker tracker(record, false, *world);
  for (auto round = tracker.NextRound(); !round.empty(); round = tracker.NextRound()) {
    for (const NodeId& node : round) {
      if (holders.size() >= needed || holders.contains(node)) continue;
      const auto given = Give(node, {record});
      if (given) holders.insert(node);
      if (!given) why = given.error().message;
    }
  }
  if (auto enough = CheckCopies(record, holders.size(), *world, why); !enough)
    return std::unexpected(enough.error());
  return static_cast<std::uint32_t>(holders.size());
}

Result<std::vector<std::optional<ObjectRecord>>> ObjectStore::Give(NodeId to,
                                                                   const std::vector<ObjectRecord>& records) {
  std::vector<Placing> placings;
  std::vector<HeldContent> contents;  // hold the files
  placings.reserve(records.size());
  for (const ObjectRecord& record : records) {
    Placing placing{.record = record};
    if (record.kind == ObjectKind::kWhole) {
      auto content = Fetch(record);
      if (!content) return std::unexpected(content.error());
      placing.bytes = content->bytes();
      placing.file = content->file();
      contents.push_back(std::move(*content));
    }
    placings.push_back(std::move(placing));
  }
  Orders orders;
  for (Placing& placing : placings) orders.push_back(&placing);
  return StoreAt(to, orders);
}

}  // namespace hs
