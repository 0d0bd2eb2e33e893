// Finding objects: which versions there are, and where.
#include <algorithm>
#include <charconv>

#include "runtime/crypto/primitives.h"
#include "runtime/data/each_node.h"
#include "runtime/data/object_store.h"
#include "runtime/os/clock.h"

namespace hs {
namespace {

constexpr std::size_t kListMax = 10'000;

using Rows = std::vector<std::optional<LookRow>>;

Rows LookHere(LocalStore& local_store, const std::vector<std::string>& names) {
  Rows rows;
  for (const std::string& name : names) {
    const auto held = local_store.Find(name);
    rows.push_back(held ? std::optional(LookRow{held->record, held->IsCached(), held->store}) : std::nullopt);
  }
  return rows;
}

void Note(std::optional<SeenObject>& seen, NodeId node, const LookRow& row) {
  if (seen && Replaces(seen->record, row.record)) return;
  if (!seen || Replaces(row.record, seen->record)) seen = SeenObject{row.record, {}, {}, {}};
  const bool listed = row.store == InStore::kOnly;
  (listed ? seen->listed : row.cached ? seen->cached : seen->holders).push_back(node);
}

}  // namespace

ObjectInfo InfoOf(const SeenObject& seen) {
  const ObjectRecord& record = seen.record;
  return {record.name,
          record.size,
          record.digest,
          record.copies,
          PutTime(record.version),
          seen.holders,
          record.version.minor == 0 ? 0 : record.version.major};
}

std::vector<std::optional<SeenObject>> ObjectStore::LookAll(const std::vector<std::string>& names,
                                                            bool everywhere, std::size_t* unheard) {
  std::set<NodeId> boxes;
  auto seen = AskHolders(names, everywhere, boxes);
  if (unheard != nullptr) *unheard = boxes.size();
  return seen;
}

std::vector<std::optional<SeenObject>> ObjectStore::AskHolders(const std::vector<std::string>& names,
                                                               bool everywhere, std::set<NodeId>& unheard) {
  std::vector<std::optional<SeenObject>> seen(names.size());
  const auto world = world_.Get();
  const std::vector<NodeId> present = PresentBoxes(*world);
  struct Question {
    std::vector<std::string> names;
    std::vector<std::size_t> places;
    Rows rows;
  };
  const auto ask = [&](std::map<NodeId, Question>& questions) {
    AtEachNode(questions, [&](NodeId node, Question& question) {
      if (node == world->self) {
        question.rows = LookHere(local_store_, question.names);
        return;
      }
      const auto answer = peers_.Ask(node, kLookPath, EncodeNames(question.names));
      auto rows = answer ? DecodeRows(*answer) : std::unexpected(answer.error());
      if (rows) question.rows = std::move(*rows);
    });
    for (const auto& [node, question] : questions) {
      if (question.rows.size() != question.names.size()) unheard.insert(node);
      for (std::size_t i = 0; i < std::min(question.rows.size(), question.places.size()); ++i) {
        if (question.rows[i]) Note(seen[question.places[i]], node, *question.rows[i]);
      }
    }
  };
  std::map<NodeId, Question> first;
  const auto add = [&](std::map<NodeId, Question>& to, NodeId node, std::size_t place) {
    to[node].names.push_back(names[place]);
    to[node].places.push_back(place);
  };
  for (std::size_t i = 0; i < names.size(); ++i) {
    for (const NodeId& node : FirstAsked(names[i], *world, everywhere)) add(first, node, i);
  }
  ask(first);
  std::vector<bool> all_answered(names.size(), true);
  for (const auto& [node, question] : first) {
    if (question.rows.size() == question.names.size()) continue;
    for (const std::size_t place : question.places) all_answered[place] = false;
  }
  // A copy may still be where the order of another day put it. One that was only read somewhere may be an old version.
  std::map<NodeId, Question> later;
  for (std::size_t i = 0; i < names.size(); ++i) {
    const bool held = seen[i] && !(seen[i]->holders.empty() && seen[i]->listed.empty());
    if (EndsLook(held ? &seen[i]->record : nullptr, all_answered[i])) continue;
    for (const NodeId& node : present) {
      const auto asked = first.find(node);
      const bool knows_not = asked != first.end() && std::ranges::binary_search(asked->second.places, i);
      if (!knows_not) add(later, node, i);
    }
  }
  ask(later);
  return seen;
}

NameLister ObjectStore::Lister() {
  return [this](const std::string& prefix, std::set<NodeId>& unheard) {
    std::vector<std::string> names;
    for (SeenObject& seen : AskAll(prefix, "", std::numeric_limits<std::uint32_t>::max(), unheard))
      names.push_back(std::move(seen.record.name));
    return names;
  };
}

Result<SeenObject> ObjectStore::Look(std::string_view name, bool everywhere, std::string* doubt) {
  std::set<NodeId> unheard;
  const auto world = world_.Get();
  for (const WorldBox& box : world->boxes) {
    if (!box.present) unheard.insert(box.id);
  }
  auto seen = std::move(AskHolders({std::string(name)}, everywhere, unheard).front());
  const bool there = seen && seen->record.kind != ObjectKind::kRemoved;
  if (there && doubt == nullptr) return std::move(*seen);
  const auto whole = CheckLook(*world, name, seen ? &seen->record : nullptr, std::move(unheard), Lister());
  if (there) {
    if (!whole) *doubt = whole.error().message;
    return std::move(*seen);
  }
  if (!whole) return std::unexpected(whole.error());
  return BadInput("there is no object '" + std::string(name) + "'");
}

Result<ObjectInfo> ObjectStore::Stat(std::string_view name) {
  auto seen = Look(name);
  if (seen && seen->record.copies > kAskedFirst) seen = Look(name, true);
  if (!seen) return std::unexpected(seen.error());
  ObjectInfo info = InfoOf(*seen);
  info.holders.insert(info.holders.end(), seen->cached.begin(), seen->cached.end());
  return info;
}

Result<std::vector<ObjectRecord>> ObjectStore::Records(std::string_view prefix, std::string_view after,
                                                       std::size_t limit) {
  auto found = Seen(prefix, after, limit);
  if (!found.whole) return std::unexpected(found.whole.error());
  std::vector<ObjectRecord> records;
  records.reserve(found.rows.size());
  for (SeenObject& seen : found.rows) records.push_back(std::move(seen.record));
  return records;
}

SeenObjects ObjectStore::Seen(std::string_view prefix, std::string_view after, std::size_t limit) {
  std::set<NodeId> unheard;
  std::vector<SeenObject> rows = AskAll(prefix, after, limit, unheard);
  std::uint32_t fewest = kCopiesMax;
  for (const SeenObject& row : rows) fewest = std::min(fewest, row.record.copies);
  const std::string subject =
      prefix.empty() ? "the list is not whole" : "the list of '" + std::string(prefix) + "' is not whole";
  return {std::move(rows), CheckWhole(*world_.Get(), prefix, std::move(unheard), fewest, subject, Lister())};
}

// `unheard` gets every box that was not asked or did not answer: it may be back by the time the answer is judged.
std::vector<SeenObject> ObjectStore::AskAll(std::string_view prefix, std::string_view after,
                                            std::size_t limit, std::set<NodeId>& unheard) {
  const auto world = world_.Get();
  std::vector<SeenObject> found;
  for (const WorldBox& box : world->boxes) {
    if (!box.present) unheard.insert(box.id);
  }
  std::mutex unheard_mutex;
  std::string from(after);
  limit = std::max<std::size_t>(limit, 1);
  while (found.size() < limit) {
    const ListWord word{std::string(prefix), from,
                        static_cast<std::uint32_t>(std::min(limit - found.size() + 16, kListMax))};
    std::map<NodeId, Rows> answers;
    for (const NodeId& node : PresentBoxes(*world)) answers[node];
    answers[world->self];
    AtEachNode(answers, [&](NodeId node, Rows& rows) {
      if (node == world->self) {
        for (HeldCopy& held : local_store_.List(word.prefix, word.after, word.limit))
          rows.push_back(LookRow{std::move(held.record), held.IsCached(), held.store});
        return;
      }
      const auto answer = peers_.Ask(node, kListPath, EncodeList(word));
      auto decoded = answer ? DecodeRows(*answer) : std::unexpected(answer.error());
      if (decoded) rows = std::move(*decoded);
      const std::lock_guard lock(unheard_mutex);
      if (!decoded) unheard.insert(node);
    });
    // Up to where the first box stopped, all that there is was told.
    std::map<std::string, std::optional<SeenObject>> merged;
    std::optional<std::string> end;
    for (const auto& [node, rows] : answers) {
      if (rows.size() >= word.limit && rows.back() && (!end || rows.back()->record.name < *end))
        end = rows.back()->record.name;
      for (const auto& row : rows) {
        if (row) Note(merged[row->record.name], node, *row);
      }
    }
    for (auto& [name, seen] : merged) {
      if ((end && name > *end) || found.size() == limit) break;
      if (seen->record.kind != ObjectKind::kRemoved) found.push_back(*std::move(seen));
    }
    if (!end) break;
    from = *end;
  }
  return found;
}

Result<std::vector<ObjectInfo>> ObjectStore::List(std::string_view prefix, std::string_view after,
                                                  std::size_t limit) {
  auto records = Records(prefix, after, limit);
  if (!records) return std::unexpected(records.error());
  std::vector<ObjectInfo> infos;
  infos.reserve(records->size());
  for (ObjectRecord& record : *records) infos.push_back(InfoOf({std::move(record), {}, {}, {}}));
  return infos;
}

std::vector<ObjectInfo> ObjectStore::Held(std::string_view prefix) {
  std::vector<ObjectInfo> infos;
  for (std::string after; true;) {
    std::vector<HeldCopy> batch = local_store_.List(prefix, after, kListMax);
    if (batch.empty()) return infos;
    after = batch.back().record.name;
    for (HeldCopy& copy : batch) {
      if (copy.record.kind != ObjectKind::kRemoved && !copy.IsCached())
        infos.push_back(InfoOf({std::move(copy.record), {}, {}, {}}));
    }
  }
}

std::vector<std::optional<ObjectInfo>> ObjectStore::Peek(const std::vector<std::string>& names) {
  std::vector<std::optional<ObjectInfo>> infos;
  for (const auto& seen : LookAll(names)) {
    const bool there = seen && seen->record.kind != ObjectKind::kRemoved;
    infos.push_back(there ? std::optional(InfoOf(*seen)) : std::nullopt);
  }
  return infos;
}

bool ObjectStore::HoldsNothing() {
  if (local_store_.bytes() != 0 || !local_store_.All("", 1).empty()) return false;
  const std::lock_guard lock(mutex_);
  return !leases_.AnyHeld(MonotonicNow());
}

Result<NameLease> ObjectStore::Lease(const std::string& name) {
  const auto world = world_.Get();
  const std::vector<NodeId> present = PresentBoxes(*world);
  const std::string body = EncodeNames({name, Sha256(RandomBytes(16)).Hex()});
  std::vector<NodeId> ranking = RankHolders(name, PlacedBoxes(*world));
  ranking.push_back(world->self);
  for (const NodeId& node : ranking) {
    if (!std::ranges::binary_search(present, node)) continue;
    const auto answer = Call(node, kLeasePath, body);
    if (!answer && answer.error().reaction == Reaction::kFixInput) continue;  // an older release grants none
    if (!answer) return Fail(Reaction::kRetryLater, answer.error().message);
    if (!answer->empty()) return NameLease();
    return NameLease(this, [this, node, body](void*) { (void)Call(node, kReleasePath, body); });
  }
  return Fail(Reaction::kRetryLater, "no box that takes copies answers");
}

Result<std::string> ObjectStore::AnswerLease(std::string_view path, std::string_view body) {
  const auto words = DecodeNames(body);
  if (!words || words->size() != 2) return BadInput("this is no name with a token");
  const std::lock_guard lock(mutex_);
  if (path == kLeasePath) return leases_.Take(MonotonicNow(), words->front(), words->back()) ? "" : "taken";
  leases_.Release(words->front(), words->back());
  return "";
}

std::vector<DataMember> ObjectStore::Members() const {
  std::vector<DataMember> members;
  const auto world = world_.Get();
  for (const WorldBox& box : world->boxes) {
    if (!box.left) members.push_back({box.id, box.name, box.zone, box.present, box.drained});
  }
  return members;
}

// ------------------------------------------------------------------------------------------------ answering

Result<std::string> ObjectStore::Call(NodeId node, std::string_view path, std::string_view body) {
  return node == Self() ? Answer(node, path, body) : peers_.Ask(node, path, body);
}

Result<std::string> ObjectStore::Answer(NodeId from, std::string_view path, std::string_view body) {
  for (const auto& [prefix, handler] : handlers_) {
    if (path.starts_with(prefix)) return handler(from, path, body);
  }
  if (!from) return BadInput("there is no page " + std::string(path));
  if (path == kLeasePath || path == kReleasePath) return AnswerLease(path, body);
  if (path == kLookPath) {
    const auto names = DecodeNames(body);
    if (!names) return std::unexpected(names.error());
    return EncodeRows(LookHere(local_store_, *names));
  }
  if (path == kListPath) {
    const auto list = DecodeList(body);
    if (!list) return std::unexpected(list.error());
    Rows rows;
    for (HeldCopy& held :
         local_store_.List(list->prefix, list->after, std::min<std::size_t>(list->limit, kListMax)))
      rows.push_back(LookRow{std::move(held.record), held.IsCached(), held.store});
    return EncodeRows(rows);
  }
  if (path == kRoomPath) {
    std::uint64_t bytes = 0;
    if (std::from_chars(body.data(), body.data() + body.size(), bytes).ec != std::errc())
      return BadInput("this is no number of bytes");
    return local_store_.FullFor(bytes);
  }
  if (path == kStorePath) {
    auto words = DecodeStores(body);
    if (!words) return std::unexpected(words.error());
    std::vector<NewCopy> copies;
    for (StoreWord& word : *words) {
      if (word.record.kind == ObjectKind::kWhole &&
          ContentDigest(word.record.name, word.bytes) != word.record.digest)
        return BadInput("'" + word.record.name + "' was damaged on its way");
      copies.push_back({std::move(word.record), std::move(word.bytes), {}, 0, word.only_if_absent});
    }
    const auto better = local_store_.Store(std::move(copies));
    if (!better) return std::unexpected(better.error());
    Rows rows;
    for (const auto& record : *better)
      rows.push_back(record ? std::optional(LookRow{*record, false}) : std::nullopt);
    return EncodeRows(rows);
  }
  if (path == kStoredPath) {
    const auto rows = DecodeRows(body);
    if (!rows) return std::unexpected(rows.error());
    std::vector<ObjectRecord> records;
    for (const auto& row : *rows) {
      if (row) records.push_back(row->record);
    }
    const auto noted = local_store_.NoteStored(records, world_.NowUs());
    if (!noted) return std::unexpected(noted.error());
    return std::string();
  }
  if (path == kDropPath) {
    const auto names = DecodeNames(body);
    if (!names) return std::unexpected(names.error());
    std::vector<ObjectRecord> goes;
    for (const std::string& name : *names) {
      const auto held = name.starts_with(kPartsPrefix) ? local_store_.Find(name) : std::nullopt;
      if (held) goes.push_back(held->record);
    }
    const auto dropped = local_store_.Drop(goes);
    if (!dropped) return std::unexpected(dropped.error());
    return std::string();
  }
  return BadInput("there is no page " + std::string(path));
}

}  // namespace hs
