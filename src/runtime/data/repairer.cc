#include "runtime/data/repairer.h"

#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <thread>

#include "core/data/cached_copy.h"
#include "core/data/pace.h"
#include "core/data/repair.h"
#include "core/data/repair_schedule.h"

namespace hs {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::size_t kBatch = 500;
constexpr int kRepairerNice = 10;
constexpr Duration kTellAgain = 3600s;                    // events are forgotten
constexpr std::uint64_t kUploadAge = 7 * 86'400'000'000;  // of one that nobody completed
constexpr std::uint64_t kScrubBytes = 256u << 20;         // in a step
constexpr auto kScrubRound = std::chrono::hours(24 * 7);

Time RepairTime() { return Time(std::chrono::duration_cast<Duration>(Clock::now().time_since_epoch())); }

// What of a world decides about places.
bool SamePlaces(const DataWorld& a, const DataWorld& b) {
  return PlacedBoxes(a) == PlacedBoxes(b) && PresentBoxes(a) == PresentBoxes(b);
}

}  // namespace

void Repairer::Leave() {
  leaving_ = true;
  world_.Wake();
}

void Repairer::GiveAllAway() {
  DataWorld without = *world_.Get();
  for (WorldBox& box : without.boxes) box.placed = box.placed && box.id != without.self;
  if (Look(without)) ::kill(::getpid(), SIGTERM);
}

void Repairer::Run() {
  ::setpriority(PRIO_PROCESS, 0, kRepairerNice);  // of this thread
  std::shared_ptr<const DataWorld> seen = world_.Get();
  RepairSchedule schedule(RepairTime());
  while (true) {
    const Duration left = std::clamp<Duration>(schedule.due() - RepairTime(), 0s, kRepairStep);
    const auto world = world_.WaitForChange(seen, leaving_ ? kRepairSettle : left);
    objects_.CloseIdle();
    if (!world->self) continue;
    if (leaving_) {
      GiveAllAway();
      continue;
    }
    const bool changed = !SamePlaces(*world, *seen);
    seen = world;
    if (changed) schedule.PlacesChanged(RepairTime());
    if (!schedule.awaits_recount() && holdings_.WantsLook()) schedule.WantRecount(RepairTime());
    // Copies can arrive after the drain began, and `leave` waits until the box states that it has none.
    if (const WorldBox* self = FindBox(*world, world->self);
        self != nullptr && self->drained && PublishedHoldings(*world).asked != 0)
      schedule.StillDraining();
    const bool refused = schedule.MayRetryRefused(RepairTime()) && objects_.TakeRefused();
    if (RepairTime() < schedule.due() && !refused) {
      if (!changed) Scrub();
      continue;
    }
    (void)local_store_.KeepUses(world_.NowUs());
    const std::uint64_t given = counts_.given;
    const Time began = RepairTime();
    const bool whole = Look(*world);
    schedule.Looked(began, RepairTime(), whole);
    const WorldBox* self = FindBox(*world, world->self);
    if (counts_.given > given && self != nullptr)
      tell({"object.copied", self->name,
            "gave " + std::to_string(counts_.given - given) +
                " copies of objects to boxes that should have one"});
    if (self != nullptr) TellShort(self->name);
  }
}

// api/data/data_trouble.h reads these events.
void Repairer::TellShort(const std::string& self) {
  const bool told = told_short_ != Clock::time_point();
  if (short_ == 0 && told) {
    told_short_ = {};
    tell({"object.whole", self, "its objects have as many copies as were asked for"});
  }
  if (short_ == 0 || (told && Clock::now() < told_short_ + kTellAgain)) return;
  told_short_ = Clock::now();
  tell({"object.short", self,
        std::to_string(short_) + " objects have fewer copies than were asked for: " + full_ +
            "; remove some with homeostat data rm, or add a box"});
}

// False: something is left to be given.
bool Repairer::Look(const DataWorld& world) {
  bool whole = true;
  short_ = 0;
  full_.clear();
  std::uint64_t left = 0;
  const WorldBox* self = FindBox(world, world.self);
  const bool goes = self != nullptr && !self->placed;
  holdings_.BeginLook(world);
  for (std::string after; true;) {
    const auto batch = local_store_.All(after, kBatch);
    if (batch.empty()) break;
    after = batch.back().record.name;
    // Somebody may be waiting to switch a drained box off: what was just given goes at once.
    if (!LookAt(world, batch) && !(goes && LookAt(world, batch))) whole = false, left += 1;
    for (const HeldCopy& copy : batch) {
      const auto counted = copies_.find(copy.record.name);
      if (counted != copies_.end()) holdings_.Count(world, copy.record, counted->second);
    }
    DropOrphans(batch);
    // For objects of an older release, and those that were found in the store.
    std::vector<const ObjectRecord*> records;
    for (const HeldCopy& copy : batch) records.push_back(&copy.record);
    if (!leaving_ && !objects_.MarkFolders(records)) whole = false;
    if (!leaving_ && !SamePlaces(*world_.Get(), world)) return false;  // begins again
  }
  counts_.left = left;
  if (leaving_) return whole;
  return holdings_.EndLook(world) && whole;
}

bool Repairer::LookAt(const DataWorld& world, const std::vector<HeldCopy>& batch) {
  const std::vector<DataBox> boxes = PlacedBoxes(world);
  const std::vector<NodeId> present = PresentBoxes(world);
  std::vector<CopyCare> cares;
  std::vector<std::vector<NodeId>> rankings;
  copies_.clear();
  std::map<NodeId, std::vector<std::string>> questions;
  for (const HeldCopy& copy : batch) {
    const ObjectRecord& record = copy.record;
    rankings.push_back(RankHolders(record.name, boxes));
    cares.push_back(CareFor(rankings.back(), record.copies, world.self, present));
    rankings.back().resize(std::min<std::size_t>(rankings.back().size(), record.copies));
    for (const NodeId& node : cares.back().others) questions[node].push_back(record.name);
  }
  std::map<NodeId, std::map<std::string, LookRow>> answers;
  bool whole = true;
  for (const auto& [node, names] : questions) {
    const auto answer = objects_.Call(node, kLookPath, EncodeNames(names));
    const auto rows = answer ? DecodeRows(*answer) : std::unexpected(answer.error());
    if (!rows || rows->size() != names.size()) {
      whole = false;
      continue;
    }
    auto& own = answers[node];
    for (std::size_t i = 0; i < names.size(); ++i) {
      if ((*rows)[i]) own.emplace(names[i], *(*rows)[i]);
    }
  }
  std::map<NodeId, std::vector<ObjectRecord>> gifts;
  std::map<NodeId, std::vector<std::optional<LookRow>>> notes;  // without the content, which is in the store
  std::vector<ObjectRecord> surplus;
  for (std::size_t i = 0; i < batch.size(); ++i) {
    const ObjectRecord& record = batch[i].record;
    std::vector<HolderAnswer> others;
    for (const NodeId& node : cares[i].others) {
      HolderAnswer& other = others.emplace_back();
      const auto answered = answers.find(node);
      other.answered = answered != answers.end();
      if (!other.answered || !answered->second.contains(record.name)) continue;
      const LookRow& row = answered->second.at(record.name);
      other.record = row.record;
      other.cached = row.cached;
    }
    const RepairPlan plan = PlanRepair(record, batch[i].IsCached(), cares[i], others, world_.NowUs());
    if (plan.drop) surplus.push_back(record);
    if (batch[i].IsCached() && KeepsCachedCopy(record, rankings[i], world.self, others)) {
      local_store_.on_store({&record});
      (void)local_store_.TakeBack(record);
      whole = false;  // the next look counts it, or tries again
    }
    if (!plan.drop && !batch[i].IsCached())
      copies_[record.name] = CopiesSeen(record, rankings[i], world.self, others);
    for (const NodeId& node : plan.give_to) {
      if (batch[i].store == InStore::kNo) {
        gifts[node].push_back(record);
      } else {
        notes[node].emplace_back(LookRow{record});
      }
    }
  }
  // Looked at again soon: then what is one too many can go, and what failed is tried again.
  for (const auto& [node, records] : gifts) {
    if (!GiveTo(node, records)) GiveToNext(world, node, records);
    whole = false;
  }
  for (const auto& [node, rows] : notes) {
    (void)objects_.Call(node, kStoredPath, EncodeRows(rows));
    whole = false;
  }
  counts_.dropped += surplus.size();
  if (!surplus.empty()) (void)local_store_.Release(surplus);
  return whole;
}

bool Repairer::GiveTo(NodeId to, const std::vector<ObjectRecord>& records) {
  constexpr std::uint64_t kAtOnce = 8u << 20;
  for (std::size_t i = 0; i < records.size();) {
    std::vector<ObjectRecord> some;
    std::uint64_t bytes = 0;
    for (; i < records.size() && (some.empty() || bytes < kAtOnce); ++i) {
      bytes += records[i].kind == ObjectKind::kWhole ? records[i].size : 0;
      some.push_back(records[i]);
    }
    const auto start = Clock::now();
    if (const auto given = objects_.Give(to, some); !given) {
      const auto world = world_.Get();
      const WorldBox* box = FindBox(*world, to);
      if (given.error().reaction == Reaction::kRetryLater)
        full_ = (box == nullptr ? to.Short() : box->name) + ": " + given.error().message;
      return false;
    }
    counts_.given += some.size();
    for (const ObjectRecord& record : some) NoteGiven(record.name);
    std::this_thread::sleep_for(
        RestAfterGift(bytes, std::chrono::duration_cast<Duration>(Clock::now() - start)));
  }
  return true;
}

void Repairer::NoteGiven(const std::string& name) {
  if (const auto counted = copies_.find(name); counted != copies_.end() && counted->second != 0)
    ++counted->second;
}

// A box that takes no copy, since it is full, is stood in for by the next in the order, as with a new object.
void Repairer::GiveToNext(const DataWorld& world, NodeId refused, const std::vector<ObjectRecord>& records) {
  std::vector<std::string> names;
  for (const ObjectRecord& record : records) names.push_back(record.name);
  const auto seen = objects_.LookAll(names, true);
  const std::vector<DataBox> boxes = PlacedBoxes(world);
  const std::vector<NodeId> present = PresentBoxes(world);
  constexpr int kStandInsAsked = 3;
  for (std::size_t i = 0; i < records.size(); ++i) {
    int asked = 0;
    if (!seen[i] || seen[i]->record != records[i]) continue;
    if (const auto counted = copies_.find(records[i].name); counted != copies_.end())
      counted->second = static_cast<std::uint32_t>(seen[i]->holders.size());
    if (seen[i]->holders.size() >= records[i].copies) continue;
    bool taken = false;
    for (const NodeId& node : RankHolders(records[i].name, boxes)) {
      const bool has = std::ranges::find(seen[i]->holders, node) != seen[i]->holders.end();
      if (has || node == refused || !std::ranges::binary_search(present, node)) continue;
      taken = GiveTo(node, {records[i]});
      if (taken || ++asked == kStandInsAsked) break;
    }
    short_ += static_cast<std::uint64_t>(!taken && !full_.empty());
  }
}

// Parts whose object has another version by now, or was never completed.
void Repairer::DropOrphans(const std::vector<HeldCopy>& batch) {
  const std::uint64_t now = world_.NowUs();
  std::vector<std::string> names;
  std::vector<ObjectRecord> parts;
  for (const HeldCopy& copy : batch) {
    const ObjectRecord& record = copy.record;
    if (record.name.starts_with(kUploadsPrefix) && record.kind != ObjectKind::kRemoved &&
        PutTime(record.version) + kUploadAge < now)
      (void)objects_.Remove(record.name);
    if (!record.name.starts_with(kPartsPrefix) || PutTime(record.version) + kOrphanAgeUs > now) continue;
    parts.push_back(record);
    names.push_back(record.about.substr(0, record.about.find('\n')));
    names.push_back(std::string(kUploadsPrefix).append(UploadOf(record.name)));
  }
  if (parts.empty()) return;
  if (CountSilent(*world_.Get()) > 0) return;  // one of them may know more
  std::size_t unheard = 0;
  const auto seen = objects_.LookAll(names, false, &unheard);
  if (unheard > 0) return;  // the same: its homeostat-data may just be starting
  std::vector<ObjectRecord> orphans;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const auto& owner = seen[2 * i];
    const auto& upload = seen[2 * i + 1];
    if (IsOrphan(parts[i], owner ? &owner->record : nullptr, upload ? &upload->record : nullptr, now))
      orphans.push_back(parts[i]);
  }
  if (orphans.empty()) return;
  // They may be in the store, which no record will tell when these are gone.
  if (!world_.Get()->backing.place.empty() && !local_store_.NoteReplaced(orphans)) return;
  counts_.dropped += orphans.size();
  (void)local_store_.Drop(orphans);
}

// Reads some of the files, and gets a good copy of what is damaged.
void Repairer::Scrub() {
  if (Clock::now() < next_scrub_) return;
  std::uint64_t bytes = 0;
  while (bytes < kScrubBytes) {
    const auto batch = local_store_.All(scrubbed_, 100);
    if (batch.empty()) {
      scrubbed_.clear();
      next_scrub_ = Clock::now() + kScrubRound;
      return;
    }
    for (const HeldCopy& copy : batch) {
      scrubbed_ = copy.record.name;
      if (copy.record.kind != ObjectKind::kWhole || copy.cached > 0 || copy.store == InStore::kOnly) continue;
      bytes += copy.record.size;
      const auto content = objects_.Fetch(copy.record);
      if (!content) {
        ++counts_.damaged;
        tell({"object.damaged", copy.record.name, "no good copy was found to replace a damaged one"});
      }
      if (bytes >= kScrubBytes) return;
    }
  }
}

}  // namespace hs
