#include "sim/data/object_client.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace hs::sim {
namespace {

std::unexpected<Error> NoAnswer() { return Fail(Reaction::kReconnect, "no answer"); }

Async<> AwaitAll(std::vector<Async<>>& requests) {
  for (Async<>& request : requests) co_await request;
}

}  // namespace

ObjectClient::ObjectClient(ObjectBoxes& boxes, HostIndex host, Duration skew)
    : boxes_(boxes), host_(host), skew_(skew) {
  call_.who = std::to_string(ToSeconds(boxes.world().now().time_since_epoch()) - 3600) + " s, " +
              boxes.world().host(host).meta.name;
  call_.disks_lost = Checker().disks_lost();
  call_.drops = Checker().drops();
}

ObjectChecker& ObjectClient::Checker() {
  boxes_.Sync();
  return boxes_.checker();
}

OwedVersions ObjectClient::Owed(const std::string& prefix) { return Checker().Acknowledged(prefix); }

std::shared_ptr<const DataWorld> ObjectClient::View() const {
  auto view = boxes_.ViewOf(host_);
  if (call_.views.empty() || call_.views.back() != view) call_.views.push_back(view);
  return view;
}

std::uint64_t ObjectClient::NowUs() const { return boxes_.NowUs() + static_cast<std::uint64_t>(skew_ / 1us); }

// ---------------------------------------------------------------------------------------------------- operations

Async<Result<std::vector<PutResult>>> ObjectClient::Put(std::vector<Placing>& placings) {
  auto put = co_await driver_.Put(placings);
  boxes_.Count(put ? "puts acknowledged" : "writes refused for too few copies");
  for (std::size_t i = 0; put && i < put->size(); ++i) Checker().OnAcknowledged(call_, (*put)[i].record);
  co_return put;
}

Async<Result<void>> ObjectClient::Remove(const std::string& name, std::uint64_t before) {
  const OwedVersions owed = Owed(name);
  auto removal = before == 0 ? driver_.Remove(name) : driver_.RemoveBefore(name, before);
  const auto removed = co_await removal;
  if (!removed) co_return std::unexpected(removed.error());
  if (*removed) {
    boxes_.Count("removals acknowledged");
    Checker().OnAcknowledged(call_, offered_);
  } else if (!owed.empty() && owed.front().first.name == name) {
    Records spared;
    for (const auto& [record, disks] : Checker().OnDisks(name)) {
      if (before != 0 && record.version.major >= before) spared[record.name] = record;
    }
    Checker().OnShown(call_, {owed.front()}, spared, "removal");
  }
  co_return {};
}

Async<> ObjectClient::Read(const std::string& name) {
  OwedVersions owed = Owed(name);
  std::erase_if(owed, [&](const auto& version) { return version.first.name != name; });
  std::string doubt;
  const auto seen = co_await driver_.Look(name, true, &doubt);
  if (seen ? !doubt.empty() : seen.error().reaction != Reaction::kFixInput) {
    boxes_.Count("reads with a warning or an error");
    co_return;
  }
  boxes_.Count("reads checked");
  Records shown;
  if (seen) shown[name] = seen->record;
  Checker().OnShown(call_, owed, shown, "read");
}

Async<Result<std::vector<SeenObject>>> ObjectClient::List(const std::string& prefix) {
  const OwedVersions owed = Owed(prefix);
  auto found = co_await driver_.List(prefix, "", std::numeric_limits<std::uint32_t>::max());
  boxes_.Count(found.whole ? "lists checked" : "lists refused as not whole");
  if (!found.whole) co_return std::unexpected(found.whole.error());
  Records shown;
  for (const SeenObject& seen : found.rows) shown[seen.record.name] = seen.record;
  Checker().OnShown(call_, owed, shown, "list");
  co_return std::move(found.rows);
}

Async<> ObjectClient::Repair() {
  if (std::exchange(boxes_.MemoryOf(host_).repairs, true)) co_return;
  const auto view = View();
  RepairPass pass(*this, *this, *view, false);
  co_await pass.Run();
  boxes_.MemoryOf(host_).repairs = false;
}

// ------------------------------------------------------------------------------------------------------ requests

Async<> ObjectClient::TimeOut(NodeId box) {
  call_.unheard.insert(box);
  const auto wait =
      boxes_.SleepFor(host_, boxes_.prng().Between(1ms, boxes_.prng().Chance(0.3) ? 2000ms : 20ms));
  co_await wait;
}

Async<std::optional<HostIndex>> ObjectClient::Send(NodeId box) {
  if (boxes_.HostOf(box) == host_) co_return host_;
  const auto way = boxes_.SleepFor(host_, boxes_.Latency());
  co_await way;
  const auto to = boxes_.HostOf(box);
  if (to && boxes_.world().Answers(host_, *to) && !boxes_.Loses()) co_return to;
  co_await TimeOut(box);
  co_return std::nullopt;
}

Async<bool> ObjectClient::Receive(NodeId box, HostIndex from) {
  if (from == host_) co_return true;
  const auto way = boxes_.SleepFor(host_, boxes_.Latency());
  co_await way;
  if (boxes_.world().Answers(host_, from) && !boxes_.Loses()) co_return true;
  boxes_.Count("answers of data programs lost");
  co_await TimeOut(box);
  co_return false;
}

Async<> ObjectClient::LookOn(NodeId box, LookRequest& request) {
  const auto at = co_await Send(box);
  if (!at) co_return;
  const Records& disk = boxes_.DiskOf(*at);
  LookRows rows(request.names.size());
  for (std::size_t i = 0; i < rows.size(); ++i) {
    const auto held = disk.find(request.names[i]);
    if (held == disk.end()) continue;
    rows[i] = LookRow{held->second, *at != host_ && boxes_.MemoryOf(*at).surplus.contains(held->first)};
  }
  const bool heard = co_await Receive(box, *at);
  if (heard) request.rows = std::move(rows);
}

Async<> ObjectClient::ListOn(NodeId box, const ListWord& list, Result<LookRows>& answer) {
  answer = NoAnswer();
  const auto at = co_await Send(box);
  if (!at) co_return;
  const Records& disk = boxes_.DiskOf(*at);
  LookRows rows;
  for (auto row = disk.lower_bound(list.prefix); row != disk.end() && row->first.starts_with(list.prefix);
       ++row) {
    if (row->first > list.after && rows.size() < list.limit) rows.emplace_back(LookRow{row->second});
  }
  const bool heard = co_await Receive(box, *at);
  if (heard) answer = std::move(rows);
}

Async<> ObjectClient::StoreOn(NodeId box, StoreRequest& request) {
  request.answers = NoAnswer();
  const auto at = co_await Send(box);
  if (!at) co_return;
  const Host& host = boxes_.world().host(*at);
  if (host.disk_full) {
    boxes_.Count("copies refused by a full disk");
    request.answers = Fail(Reaction::kRetryLater, "the disk is full");
    co_return;
  }
  // The write goes on without its caller.
  const auto answers = std::make_shared<std::vector<std::optional<ObjectRecord>>>();
  std::vector<std::pair<ObjectRecord, bool>> copies;
  for (const Placing* placing : request.placings)
    copies.emplace_back(placing->record, placing->only_if_absent);
  offered_ = copies.back().first;
  auto sync = [&boxes = boxes_, &host, life = host.life, copies = std::move(copies), answers] {
    if (host.life != life) return boxes.Count("unsynced copies dropped");
    for (const auto& [record, only_if_absent] : copies)
      answers->push_back(boxes.Keep(host.index, record, only_if_absent));
  };
  const bool late = *at != host_ && boxes_.Loses();
  const auto disk = boxes_.SleepFor(host_, host.disk_delay);
  if (boxes_.instant()) {
    sync();
  } else {
    const Duration more = late ? boxes_.prng().Between(1ms, 3s) : Duration{};
    boxes_.world().At(boxes_.world().now() + disk.span + more, std::move(sync));
  }
  co_await disk;
  if (late || answers->empty()) {
    boxes_.Count("copies whose answer was lost");
    co_await TimeOut(box);
    co_return;
  }
  const bool heard = co_await Receive(box, *at);
  if (heard) request.answers = *answers;
}

Async<> ObjectClient::LookAt(std::map<NodeId, LookRequest>& requests) {
  std::vector<Async<>> under_way;
  for (auto& [box, request] : requests) under_way.push_back(LookOn(box, request));
  co_await AwaitAll(under_way);
}

Async<> ObjectClient::ListAt(const ListWord& list, std::map<NodeId, Result<LookRows>>& answers) {
  std::vector<Async<>> under_way;
  for (auto& [box, answer] : answers) under_way.push_back(ListOn(box, list, answer));
  co_await AwaitAll(under_way);
}

Async<> ObjectClient::StoreAt(std::map<NodeId, StoreRequest>& requests) {
  std::vector<Async<>> under_way;
  for (auto& [box, request] : requests) under_way.push_back(StoreOn(box, request));
  co_await AwaitAll(under_way);
}

Async<StoreAnswers> ObjectClient::GiveTo(NodeId box, const std::vector<ObjectRecord>& records) {
  std::vector<Placing> placings(records.size());
  StoreRequest request;
  for (std::size_t i = 0; i < records.size(); ++i) {
    placings[i].record = records[i];
    request.placings.push_back(&placings[i]);
  }
  co_await StoreOn(box, request);
  co_return std::move(request.answers);
}

// -------------------------------------------------------------------------------------------------------- repair

std::vector<LookRow> ObjectClient::Copies(const std::string& after, std::size_t limit) {
  const Records& disk = boxes_.DiskOf(host_);
  std::vector<LookRow> rows;
  for (auto row = disk.upper_bound(after); row != disk.end() && rows.size() < limit; ++row)
    rows.push_back({row->second});
  return rows;
}

void ObjectClient::BeginCount(const DataWorld& world) {
  if (boxes_.TrackerOf(host_).BeginLook(world)) boxes_.Publish(host_);
}

void ObjectClient::Count(const DataWorld& world, const ObjectRecord& record, std::uint32_t copies) {
  boxes_.TrackerOf(host_).Count(world, record, copies);
}

bool ObjectClient::EndCount(const DataWorld& world) {
  boxes_.TrackerOf(host_).EndLook(world);
  boxes_.Publish(host_);
  return !boxes_.TrackerOf(host_).AwaitsCopies();
}

Async<StoreAnswers> ObjectClient::GiveSlowly(NodeId box, const std::vector<ObjectRecord>& records,
                                             std::uint64_t) {
  auto given = co_await GiveTo(box, records);
  for (std::size_t i = 0; given && i < records.size(); ++i) boxes_.Count("copies given by repair");
  co_return given;
}

Async<> ObjectClient::Pause(Duration span) {
  const auto pause = boxes_.SleepFor(host_, span);
  co_await pause;
}

void ObjectClient::DropSurplus(const std::vector<ObjectRecord>& records) {
  Records& disk = boxes_.DiskOf(host_);
  for (const ObjectRecord& record : records) {
    const auto held = disk.find(record.name);
    if (held == disk.end() || held->second != record) continue;
    disk.erase(held);
    boxes_.Count("copies dropped by repair");
    Checker().OnDropped(call_, record);
  }
}

}  // namespace hs::sim
