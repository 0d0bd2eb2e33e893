#include "core/worker/local_bundles.h"

#include <algorithm>
#include <utility>

#include "base/hash.h"

namespace hs {
namespace {

// A bundle that could not be fetched is tried again with the next news after this long.
constexpr Duration kFetchAgain = 10s;
// Until the controllers of other regions have what was deployed there.
constexpr Duration kFetchElsewhere = 1s;
// Those whose turn it is may be slow, or have no room for it.
constexpr Duration kTurnMax = 60s;
// Space may have become free since.
constexpr Duration kDeclinedPause = 10min;
// The longest time from the upload of a bundle to its deploy in which it does not give way to another one.
constexpr Duration kUploadAwaited = 15min;

// The order of boxes for a bundle: the lowest fetches first.
std::uint64_t Draw(const Digest& digest, NodeId node) {
  return CombineHash(digest.Prefix64(), node.Prefix64());
}

}  // namespace

bool LocalBundles::Add(Time now, const Digest& digest) {
  if (!held_.insert(digest).second) return false;
  if (!fetching_.contains(digest)) uploaded_[digest] = now;
  declined_.erase(digest);
  return true;
}

void LocalBundles::Drop(Time now, const Digest& digest) {
  held_.erase(digest);
  idle_since_.erase(digest);
  uploaded_.erase(digest);
  used_.erase(digest);
  fetching_.erase(digest);
  dropped_at_[digest] = now;
}

void LocalBundles::Decline(Time now, const Digest& digest) {
  declined_.insert(digest);
  fetching_[digest] = now + kDeclinedPause;
}

void LocalBundles::DocumentsChanged() {
  retired_.reset();
  for (const Digest& digest : std::exchange(declined_, {})) fetching_[digest] = {};
}

std::set<Digest> LocalBundles::Awaited(Time now) const {
  std::set<Digest> awaited;
  for (const auto& [digest, at] : uploaded_) {
    if (now < at + kUploadAwaited) awaited.insert(digest);
  }
  return awaited;
}

bool LocalBundles::IsRetired(const Documents& documents, const Digest& digest) {
  if (!retired_) {
    retired_.emplace();
    for (const RetiredRevision& revision : RetiredRevisions(documents, {}))
      retired_->insert(revision.bundles.begin(), revision.bundles.end());
  }
  return retired_->contains(digest.Prefix64());
}

bool LocalBundles::Lose(const Digest& digest) {
  if (held_.erase(digest) == 0) return false;
  fetching_.erase(digest);
  return true;
}

FetchBundle LocalBundles::Fetch(const MemberTable& members, const Board& board, bool regional,
                                const Digest& digest, Prng& prng) const {
  FetchBundle fetch{digest, {}};
  for (const auto& [node, body] : board.Reports()) {
    const auto& bundles = std::get<NodeReport>(*body).bundles;
    if (node == self_ || !std::binary_search(bundles.begin(), bundles.end(), digest)) continue;
    const Member* member = members.Find(node);
    if (member == nullptr || !IsPresent(member->state)) continue;
    fetch.holders.emplace_back(node, member->meta->address);
  }
  // Nobody here knows what boxes of other regions hold; their controllers fetch what any of theirs does.
  if (regional && fetch.holders.empty()) {
    for (const auto& [id, member] : members) {
      if (IsPresent(member.state) && member.meta->roles.controller && id != self_)
        fetch.holders.emplace_back(id, member.meta->address);
    }
  }
  prng.Shuffle(fetch.holders);
  return fetch;
}

std::vector<LocalBundles::Output> LocalBundles::Step(const Input& input, Prng& prng) {
  std::vector<Output> outputs;
  look_at_ = kNever;
  FetchWhatOthersHold(input, prng, outputs);
  std::erase_if(dropped_at_,
                [&](const auto& drop) { return input.now >= drop.second + tunables_.bundle_keep; });
  if (input.regional) FetchFromOtherRegions(input, prng, outputs);
  DropUnused(input, outputs);
  return outputs;
}

void LocalBundles::FetchWhatOthersHold(const Input& input, Prng& prng, std::vector<Output>& outputs) {
  const auto& records = input.board.records();
  for (auto it = records.begin(); it != records.end() && it->first.kind == RecordKind::kNodeReport; ++it) {
    const auto& theirs = std::get<NodeReport>(*it->second.body).bundles;
    if (theirs.empty()) continue;
    const Member* member = input.members.Find(it->first.owner);
    if (member == nullptr || !IsPresent(member->state)) continue;
    for (const Digest& digest : theirs) {
      if (held_.contains(digest)) continue;
      // A box that restarted keeps it longer. Fetched again from there, it would pass from box to box without end.
      if (const auto dropped = dropped_at_.find(digest);
          dropped != dropped_at_.end() && !input.needed.contains(digest)) {
        dropped->second = input.now;
        continue;
      }
      Time& again_at = fetching_[digest];
      if (input.now < again_at || !IsOurTurn(input, digest)) continue;
      again_at = input.now + kFetchAgain;
      outputs.emplace_back(Fetch(input.members, input.board, input.regional, digest, prng));
    }
  }
}

bool LocalBundles::IsOurTurn(const Input& input, const Digest& digest) {
  std::size_t holders = 0, before = 0;
  const std::uint64_t ours = Draw(digest, self_);
  const auto& records = input.board.records();
  for (auto it = records.begin(); it != records.end() && it->first.kind == RecordKind::kNodeReport; ++it) {
    const NodeId node = it->first.owner;
    const Member* member = input.members.Find(node);
    if (node == self_ || member == nullptr || !IsPresent(member->state)) continue;
    if (std::ranges::binary_search(std::get<NodeReport>(*it->second.body).bundles, digest)) {
      ++holders;
    } else {
      before += Draw(digest, node) < ours ? 1 : 0;
    }
  }
  Turn& turn = turns_.try_emplace(digest, Turn{holders, input.now}).first->second;
  if (turn.holders != holders) turn = {holders, input.now};
  if (before < holders || input.now >= turn.since + kTurnMax) {
    turns_.erase(digest);
    return true;
  }
  look_at_ = std::min(look_at_, turn.since + kTurnMax);
  return false;
}

void LocalBundles::FetchFromOtherRegions(const Input& input, Prng& prng, std::vector<Output>& outputs) {
  for (const Digest& digest : input.needed) {
    if (digest == Digest{} || held_.contains(digest)) continue;
    Time& again_at = fetching_.try_emplace(digest, input.now + kFetchElsewhere).first->second;
    if (input.now >= again_at) {
      again_at = input.now + kFetchAgain;
      outputs.emplace_back(Fetch(input.members, input.board, true, digest, prng));
    }
    look_at_ = std::min(look_at_, again_at);
  }
}

void LocalBundles::DropUnused(const Input& input, std::vector<Output>& outputs) {
  std::erase_if(idle_since_, [&](const auto& idle) { return input.needed.contains(idle.first); });
  std::vector<Digest> due;
  for (const Digest& digest : held_) {
    if (input.needed.contains(digest)) {
      used_.insert(digest);
      uploaded_.erase(digest);
      continue;
    }
    const Time idle_since = idle_since_.try_emplace(digest, input.now).first->second;
    const bool at_once = used_.contains(digest) && (input.tight || IsRetired(input.documents, digest));
    const Time drop_at = at_once ? input.now : idle_since + tunables_.bundle_keep;
    if (drop_at <= input.now) {
      due.push_back(digest);
    } else {
      look_at_ = std::min(look_at_, drop_at);
    }
  }
  for (const Digest& digest : due) {
    Drop(input.now, digest);
    outputs.emplace_back(DropBundle{digest});
  }
}

std::set<Digest> BundlesNeeded(const std::map<SpecHash, ServiceSpec>& live, const Supervisor& supervisor) {
  std::set<Digest> needed;
  const auto add = [&](const ServiceSpec& spec) {
    const auto code = CodeOf(spec);
    needed.insert(code.begin(), code.end());
  };
  for (const auto& [hash, spec] : live) add(spec);
  for (const ReplicaStatus& status : supervisor.statuses()) {
    if (const ServiceSpec* spec = supervisor.SpecOf(status.id)) add(*spec);
  }
  return needed;
}

}  // namespace hs
