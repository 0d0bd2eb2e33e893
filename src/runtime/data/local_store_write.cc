// The copies of a box with a store behind the cluster: what is there may leave, and what was replaced goes there too.
#include <algorithm>

#include "runtime/data/local_store.h"

namespace hs {

// Only what was read here goes whole; of what is in the store the record stays.
Result<void> LocalStore::LetGo(const std::vector<HeldCopy>& copies) {
  std::vector<ObjectRecord> gone;
  const std::lock_guard turn(turn_mutex_);
  const std::unique_lock files(files_mutex_);
  const auto written = index_->Write([&](IndexConnection& index) -> Result<void> {
    for (const HeldCopy& copy : copies) {
      const auto held = index.Find(copy.record.name);
      if (!held || held->record != copy.record || held->cached == 0) continue;
      auto left = held->store == InStore::kYes ? index.Empty(*held) : index.Drop(*held);
      if (!left) return left;
      gone.push_back(held->record);
    }
    return {};
  });
  if (!written) return written;
  for (const ObjectRecord& record : gone) {
    bytes_ -= static_cast<std::uint64_t>(SizeOf(record));
    if (IsInFile(record)) RemoveFile(record);
  }
  return {};
}

void LocalStore::SetStore(bool is_set, bool takes) {
  if (is_set && !has_store_)
    is_set = index_->Write([](IndexConnection& index) { return index.PrepareStore(); }).has_value();
  has_store_ = is_set;
  const std::lock_guard lock(stored_mutex_);
  store_takes_ = is_set && takes;
  stored_.notify_all();
}

// Until the store has something more that may leave. False: it takes nothing.
bool LocalStore::AwaitStored(std::chrono::steady_clock::time_point give_up) {
  std::unique_lock lock(stored_mutex_);
  const std::uint64_t seen = stored_count_;
  stored_.wait_until(lock, give_up, [&] { return stored_count_ != seen || !store_takes_; });
  return stored_count_ != seen;
}

std::vector<HeldCopy> LocalStore::Unstored(std::string_view after, std::size_t limit) {
  if (!has_store_) return {};
  auto rows = index_->Read([&](IndexConnection& index) { return index.Unstored(after, limit); });
  std::vector<HeldCopy> stay;
  std::erase_if(rows, [&](const HeldCopy& copy) {
    if (!GoesToStore(copy.record)) stay.push_back(copy);
    return !GoesToStore(copy.record);
  });
  if (stay.empty()) return rows;
  (void)index_->Write([&](IndexConnection& index) -> Result<void> {
    for (const HeldCopy& copy : stay) {
      const auto held = index.Find(copy.record.name);
      if (!held || held->record != copy.record || held->cached > 0) continue;
      if (auto set = index.SetStore(*held, InStore::kNo, 0); !set) return set;
    }
    return {};
  });
  return rows.empty() ? Unstored(stay.back().record.name, limit) : rows;
}

Result<void> LocalStore::NoteStored(const std::vector<ObjectRecord>& records, std::uint64_t now_us) {
  std::int64_t less = 0;
  std::vector<ObjectRecord> gone;
  const std::lock_guard turn(turn_mutex_);
  const std::unique_lock files(files_mutex_);
  const auto written = index_->Write([&](IndexConnection& index) -> Result<void> {
    for (const ObjectRecord& record : records) {
      const auto held = index.Find(record.name);
      Result<void> done;
      // The record of a part stays as well: an upload is completed from them, and `data backing off` finds what is to come back.
      if (held && held->record.version == record.version && held->record.digest == record.digest) {
        const bool whole = record.kind == ObjectKind::kWhole;
        if (held->store == InStore::kNo)
          done = index.SetStore(*held, InStore::kYes, whole ? std::max(held->cached, now_us) : 0);
      } else if (held && Replaces(held->record, record)) {
        done = index.AddLeftovers(record, held->record);
      } else {
        if (held) done = index.AddLeftovers(held->record, record);
        if (held) less += SizeOf(held->record, held->store), gone.push_back(held->record);
        const InStore store = record.kind == ObjectKind::kWhole ? InStore::kOnly : InStore::kYes;
        if (done) done = index.Put({record, 0, 0, store}, {});
      }
      if (!done) return done;
    }
    return {};
  });
  if (!written) return written;
  bytes_ -= static_cast<std::uint64_t>(less);
  for (const ObjectRecord& record : gone) {
    if (IsInFile(record)) RemoveFile(record);
  }
  const std::lock_guard lock(stored_mutex_);
  ++stored_count_;
  stored_.notify_all();
  return {};
}

Result<void> LocalStore::NoteReplaced(const std::vector<ObjectRecord>& records) {
  if (records.empty()) return {};
  return index_->Write([&](IndexConnection& index) -> Result<void> {
    for (const ObjectRecord& record : records) {
      for (const std::string& key : KeysInStore(record)) {
        if (auto noted = index.AddLeftover(key, record.name); !noted) return noted;
      }
    }
    return {};
  });
}

Result<void> LocalStore::Release(const std::vector<ObjectRecord>& records) {
  std::vector<ObjectRecord> rest;
  const auto written = index_->Write([&](IndexConnection& index) -> Result<void> {
    rest.clear();
    for (const ObjectRecord& record : records) {
      const auto held = index.Find(record.name);
      const bool stays = held && held->record == record && held->store == InStore::kYes && held->cached > 0;
      if (!stays) {
        rest.push_back(record);
      } else if (auto set = index.SetStore(*held, InStore::kNo, held->cached); !set) {
        return set;
      }
    }
    return {};
  });
  if (!written) return written;
  return Drop(rest);
}

Result<void> LocalStore::TakeBack(const ObjectRecord& record) {
  return index_->Write([&](IndexConnection& index) -> Result<void> {
    const auto held = index.Find(record.name);
    if (!held || held->record != record || (held->store != InStore::kYes && !held->IsCached())) return {};
    return index.SetStore(*held, InStore::kNo, 0);
  });
}

std::vector<std::string> LocalStore::Leftovers(std::size_t limit) {
  return index_->Read([&](IndexConnection& index) { return index.Leftovers(limit); });
}

Result<void> LocalStore::DropLeftovers(const std::vector<std::string>& keys) {
  return index_->Write([&](IndexConnection& index) -> Result<void> {
    for (const std::string& key : keys) {
      if (auto dropped = index.DropLeftover(key); !dropped) return dropped;
    }
    return {};
  });
}

}  // namespace hs
