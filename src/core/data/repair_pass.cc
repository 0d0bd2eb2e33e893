#include "core/data/repair_pass.h"

#include <algorithm>
#include <utility>

#include "core/data/cached_copy.h"
#include "core/data/holdings_tracker.h"
#include "core/data/repair.h"

namespace hs {
namespace {

constexpr std::size_t kRepairBatch = 500;
constexpr std::uint64_t kGivenAtOnce = 8u << 20;  // bytes
constexpr int kStandInsAsked = 3;
constexpr std::uint64_t kUploadAgeUs = 7 * 86'400'000'000;  // of one that nobody completed

std::vector<HolderAnswer> AnswersAbout(const std::string& name, const CopyCare& care,
                                       const std::map<NodeId, std::map<std::string, LookRow>>& rows) {
  std::vector<HolderAnswer> answers;
  for (const NodeId& node : care.others) {
    HolderAnswer& other = answers.emplace_back();
    const auto answered = rows.find(node);
    other.answered = answered != rows.end();
    if (!other.answered || !answered->second.contains(name)) continue;
    const LookRow& row = answered->second.at(name);
    other.record = row.record;
    other.cached = row.cached;
  }
  return answers;
}

}  // namespace

bool SamePlaces(const DataWorld& a, const DataWorld& b) {
  return PlacedBoxes(a) == PlacedBoxes(b) && PresentBoxes(a) == PresentBoxes(b);
}

Async<bool> RepairPass::Run() {
  bool whole = true;
  std::uint64_t left = 0;
  const WorldBox* self = FindBox(world_, world_.self);
  const bool goes = self != nullptr && !self->placed;
  own_.BeginCount(world_);
  for (std::string after; true;) {
    const std::vector<LookRow> batch = own_.Copies(after, kRepairBatch);
    if (batch.empty()) break;
    after = batch.back().record.name;
    bool done = co_await RepairBatch(batch);
    // Somebody may be waiting to switch a drained box off: what was just given goes at once.
    if (!done && goes) done = co_await RepairBatch(batch);
    if (!done) whole = false, left += 1;
    std::vector<const ObjectRecord*> records;
    for (const LookRow& copy : batch) {
      records.push_back(&copy.record);
      const auto counted = copies_.find(copy.record.name);
      if (counted != copies_.end()) own_.Count(world_, copy.record, counted->second);
    }
    co_await DropOrphans(batch);
    if (leaving_) continue;
    // For objects of an older release, and those that were found in the store.
    const auto marked = co_await driver_.MarkFolders(records);
    if (!marked) whole = false;
    if (!SamePlaces(*boxes_.View(), world_)) co_return false;  // begins again
  }
  left_ = left;
  co_return (leaving_ || own_.EndCount(world_)) && whole;
}

// One box after the other: repair is in no hurry.
Async<RepairPass::RowsOfBoxes> RepairPass::AskHolders(
    const std::map<NodeId, std::vector<std::string>>& questions) {
  RowsOfBoxes answers;
  for (const auto& question : questions) {
    const std::vector<std::string>& names = question.second;
    std::map<NodeId, LookRequest> one;
    LookRequest& request = one[question.first];
    request.names = names;
    co_await boxes_.LookAt(one);
    if (request.rows.size() != names.size()) continue;
    auto& rows = answers[question.first];
    for (std::size_t i = 0; i < names.size(); ++i) {
      if (request.rows[i]) rows.emplace(names[i], *std::move(request.rows[i]));
    }
  }
  co_return answers;
}

Async<bool> RepairPass::RepairBatch(const std::vector<LookRow>& batch) {
  std::vector<CopyCare> cares;
  std::vector<std::vector<NodeId>> rankings;
  copies_.clear();
  std::map<NodeId, std::vector<std::string>> questions;
  std::set<std::string> may_drop;
  for (const LookRow& copy : batch) {
    const ObjectRecord& record = copy.record;
    rankings.push_back(RankHolders(record.name, placed_));
    cares.push_back(CareFor(rankings.back(), record.copies, world_.self, present_));
    rankings.back().resize(std::min<std::size_t>(rankings.back().size(), record.copies));
    for (const NodeId& node : cares.back().others) questions[node].push_back(record.name);
    if (cares.back().surplus) may_drop.insert(record.name);
  }
  own_.SetSurplus(std::move(may_drop));
  const RowsOfBoxes answers = co_await AskHolders(questions);
  bool whole = answers.size() == questions.size();
  std::map<NodeId, std::vector<ObjectRecord>> gifts;
  std::map<NodeId, LookRows> notes;  // without the content, which is in the store
  std::vector<ObjectRecord> surplus;
  for (std::size_t i = 0; i < batch.size(); ++i) {
    const ObjectRecord& record = batch[i].record;
    const std::vector<HolderAnswer> others = AnswersAbout(record.name, cares[i], answers);
    const RepairPlan plan = PlanRepair(record, batch[i].cached, cares[i], others, boxes_.NowUs());
    if (plan.drop) surplus.push_back(record);
    if (batch[i].cached && KeepsCachedCopy(record, rankings[i], world_.self, others)) {
      own_.KeepCached(record);
      whole = false;  // the next pass counts it, or tries again
    }
    if (!plan.drop && !batch[i].cached)
      copies_[record.name] = CopiesSeen(record, rankings[i], world_.self, others);
    for (const NodeId& node : plan.give_to) {
      if (batch[i].store == InStore::kNo) {
        gifts[node].push_back(record);
      } else {
        notes[node].emplace_back(LookRow{record});
      }
    }
  }
  // Before the gifts, which take time: the answers are still recent.
  if (!surplus.empty()) {
    co_await own_.Pause(kMoveOverlap);
    own_.DropSurplus(surplus);
  }
  own_.SetSurplus({});
  for (const auto& gift : gifts) {
    const bool taken = co_await GiveTo(gift.first, gift.second);
    if (!taken) co_await GiveToNext(gift.first, gift.second);
  }
  for (const auto& [node, rows] : notes) own_.GiveRecords(node, rows);
  // After a gift the next pass drops what is one too many, and tries again what failed.
  co_return whole&& gifts.empty() && notes.empty();
}

Async<bool> RepairPass::GiveTo(NodeId to, const std::vector<ObjectRecord>& records) {
  for (std::size_t i = 0; i < records.size();) {
    std::vector<ObjectRecord> some;
    std::uint64_t bytes = 0;
    for (; i < records.size() && (some.empty() || bytes < kGivenAtOnce); ++i) {
      bytes += records[i].kind == ObjectKind::kWhole ? records[i].size : 0;
      some.push_back(records[i]);
    }
    const auto given = co_await own_.GiveSlowly(to, some, bytes);
    if (!given) {
      const WorldBox* box = FindBox(world_, to);
      if (given.error().reaction == Reaction::kRetryLater)
        refusal_ = (box == nullptr ? to.Short() : box->name) + ": " + given.error().message;
      co_return false;
    }
    for (const ObjectRecord& record : some) {
      const auto counted = copies_.find(record.name);
      if (counted != copies_.end() && counted->second != 0) ++counted->second;
    }
  }
  co_return true;
}

// A box that takes no copy, since it is full, is stood in for by the next in the order, as with a new object.
Async<> RepairPass::GiveToNext(NodeId refused, const std::vector<ObjectRecord>& records) {
  std::vector<std::string> names;
  for (const ObjectRecord& record : records) names.push_back(record.name);
  std::set<NodeId> unheard;
  const auto seen = co_await driver_.LookAll(names, true, unheard);
  for (std::size_t i = 0; i < records.size(); ++i) {
    if (!seen[i] || seen[i]->record != records[i]) continue;
    const std::vector<NodeId>& holders = seen[i]->holders;
    const auto counted = copies_.find(names[i]);
    if (counted != copies_.end()) counted->second = static_cast<std::uint32_t>(holders.size());
    if (holders.size() >= records[i].copies) continue;
    const std::vector<ObjectRecord> one(1, records[i]);
    const std::vector<NodeId> ranking = RankHolders(names[i], placed_);
    bool taken = false;
    int asked = 0;
    for (const NodeId& node : ranking) {
      if (std::ranges::count(holders, node) > 0 || node == refused ||
          !std::ranges::binary_search(present_, node))
        continue;
      taken = co_await GiveTo(node, one);
      if (taken || ++asked == kStandInsAsked) break;
    }
    without_room_ += static_cast<std::uint64_t>(!taken && !refusal_.empty());
  }
}

// Parts whose object has another version by now, or was never completed.
Async<> RepairPass::DropOrphans(const std::vector<LookRow>& batch) {
  const std::uint64_t now = boxes_.NowUs();
  std::vector<std::string> names;
  std::vector<ObjectRecord> parts;
  for (const LookRow& copy : batch) {
    const ObjectRecord& record = copy.record;
    if (record.name.starts_with(kUploadsPrefix) && record.kind != ObjectKind::kRemoved &&
        PutTime(record.version) + kUploadAgeUs < now) {
      [[maybe_unused]] const auto removed = co_await driver_.Remove(record.name);
    }
    if (!record.name.starts_with(kPartsPrefix) || PutTime(record.version) + kOrphanAgeUs > now) continue;
    parts.push_back(record);
    names.push_back(record.about.substr(0, record.about.find('\n')));
    names.push_back(std::string(kUploadsPrefix).append(UploadOf(record.name)));
  }
  if (parts.empty() || CountSilent(*boxes_.View()) > 0) co_return;  // a silent box may know more
  std::set<NodeId> unheard;
  const auto seen = co_await driver_.LookAll(names, false, unheard);
  if (!unheard.empty()) co_return;  // the same: its homeostat-data may just be starting
  std::vector<ObjectRecord> orphans;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const auto& owner = seen[2 * i];
    const auto& upload = seen[2 * i + 1];
    if (IsOrphan(parts[i], owner ? &owner->record : nullptr, upload ? &upload->record : nullptr, now))
      orphans.push_back(parts[i]);
  }
  if (!orphans.empty()) own_.DropOrphans(orphans);
}

}  // namespace hs
