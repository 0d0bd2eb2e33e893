// Objects of several boxes in memory, for tests of jobs: one store that all see, and calls between the boxes. A box can
// be cut off, which its callers and its own calls then notice.
#pragma once

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "runtime/data/objects.h"

namespace hs {

class MemoryObjects;

struct MemoryCloud {
  struct Entry {
    std::string bytes;
    std::uint64_t stamp = 0;
    int puts = 0;  // that were written
    std::uint64_t first_since = 0;
  };
  explicit MemoryCloud(std::filesystem::path directory) : dir(std::move(directory)) {}
  std::mutex mutex;
  std::condition_variable answered;
  std::filesystem::path dir;  // for files of Open()
  std::map<std::string, Entry, std::less<>> entries;
  std::vector<MemoryObjects*> boxes;
  // Microseconds since 1970: the end of a job must not look a week old.
  std::uint64_t clock = static_cast<std::uint64_t>(std::chrono::system_clock::now().time_since_epoch() /
                                                   std::chrono::microseconds(1));
  int files = 0;
};

class MemoryObjects : public Objects {
 public:
  explicit MemoryObjects(MemoryCloud& cloud) : cloud_(cloud) {
    const std::lock_guard lock(cloud_.mutex);
    id_.bytes[0] = static_cast<std::uint8_t>(cloud_.boxes.size() + 1);
    cloud_.boxes.push_back(this);
  }
  void CutOff() {
    const std::lock_guard lock(cloud_.mutex);
    present_ = false;
  }
  // Takes no further calls and waits for those under way, so that the handler's owner may be destroyed.
  void StopHandling() {
    std::unique_lock lock(cloud_.mutex);
    handler_ = nullptr;
    cloud_.answered.wait(lock, [this] { return calls_ == 0; });
  }

  Result<std::vector<ObjectInfo>> List(std::string_view prefix, std::string_view after,
                                       std::size_t limit) override {
    const std::lock_guard lock(cloud_.mutex);
    std::vector<ObjectInfo> rows;
    for (const auto& [name, entry] : cloud_.entries) {
      if (name.starts_with(prefix) && name > after && rows.size() < limit)
        rows.push_back(InfoOf(name, entry));
    }
    return rows;
  }
  std::vector<ObjectInfo> Held(std::string_view prefix) override {
    return List(prefix, "", 100'000).value_or(std::vector<ObjectInfo>());
  }
  std::vector<std::optional<ObjectInfo>> Peek(const std::vector<std::string>& names) override {
    std::vector<std::optional<ObjectInfo>> infos;
    for (const std::string& name : names) {
      const auto info = Stat(name);
      infos.push_back(info ? std::optional(*info) : std::nullopt);
    }
    return infos;
  }
  Result<ObjectInfo> Stat(std::string_view name) override {
    const std::lock_guard lock(cloud_.mutex);
    const auto at = cloud_.entries.find(name);
    if (at == cloud_.entries.end()) return BadInput("there is no object " + std::string(name));
    return InfoOf(at->first, at->second);
  }
  Result<std::unique_ptr<OpenObject>> Open(std::string_view name, Digest) override {
    const std::lock_guard lock(cloud_.mutex);
    const auto at = cloud_.entries.find(name);
    if (at == cloud_.entries.end()) return BadInput("there is no object " + std::string(name));
    const auto path = cloud_.dir / ("object" + std::to_string(cloud_.files++));
    std::ofstream(path, std::ios::binary) << at->second.bytes;
    return std::make_unique<OpenFile>(path, InfoOf(at->first, at->second));
  }
  Result<std::unique_ptr<OpenObject>> OpenLines(std::string_view name, Digest, std::uint64_t from,
                                                std::uint64_t size) override {
    const std::lock_guard lock(cloud_.mutex);
    const auto at = cloud_.entries.find(name);
    if (at == cloud_.entries.end()) return BadInput("there is no object " + std::string(name));
    const std::string& bytes = at->second.bytes;
    const auto path = cloud_.dir / ("object" + std::to_string(cloud_.files++));
    std::ofstream file(path, std::ios::binary);
    for (std::size_t start = 0; start < bytes.size();) {
      const std::size_t end = std::min(bytes.find('\n', start), bytes.size() - 1) + 1;
      if (start >= from && start < from + size) file << bytes.substr(start, end - start);
      start = end;
    }
    return std::make_unique<OpenFile>(path, InfoOf(at->first, at->second));
  }
  std::vector<NodeId> HoldersAt(std::string_view name, Digest, std::uint64_t) override {
    return Holders(name);
  }
  Result<std::vector<PutOutcome>> Put(std::vector<NewObject> objects) override {
    const std::lock_guard lock(cloud_.mutex);
    if (!present_) return Fail(Reaction::kRetryLater, "cut off");
    std::vector<PutOutcome> outcomes;
    for (NewObject& each : objects) {
      auto& entry = cloud_.entries[each.name];
      const bool first = each.only_if_absent || each.first_since > 0;
      const bool there = entry.stamp > 0 && entry.stamp >= each.first_since;
      outcomes.push_back({.written = !first || !there, .copies = each.copies});
      if (!outcomes.back().written) continue;
      if (!each.file.empty()) {
        std::ifstream file(each.file, std::ios::binary);
        each.bytes.assign(std::istreambuf_iterator<char>(file), {});
      }
      entry = {std::move(each.bytes), std::max({++cloud_.clock, each.first_since, entry.stamp + 1}),
               entry.puts + 1, each.first_since};
    }
    return outcomes;
  }
  Result<void> Remove(std::string_view name) override {
    const std::lock_guard lock(cloud_.mutex);
    const auto at = cloud_.entries.find(name);
    if (at != cloud_.entries.end()) cloud_.entries.erase(at);
    return {};
  }
  Result<void> RemoveBefore(std::string_view name, std::uint64_t before) override {
    const std::lock_guard lock(cloud_.mutex);
    const auto at = cloud_.entries.find(name);
    if (at == cloud_.entries.end()) return {};
    const MemoryCloud::Entry& entry = at->second;
    if ((entry.first_since > 0 ? entry.first_since : entry.stamp) < before) cloud_.entries.erase(at);
    return {};
  }
  std::vector<NodeId> Holders(std::string_view name) const override {
    return {cloud_.boxes[name.size() % cloud_.boxes.size()]->id_};
  }
  NodeId Self() const override { return id_; }
  std::vector<DataMember> Members() const override {
    const std::lock_guard lock(cloud_.mutex);
    std::vector<DataMember> members;
    for (const MemoryObjects* box : cloud_.boxes)
      members.push_back(
          {.id = box->id_, .name = "box" + std::to_string(box->id_.bytes[0]), .present = box->present_});
    return members;
  }
  Result<std::string> Call(NodeId node, std::string_view path, std::string_view body) override {
    std::unique_lock lock(cloud_.mutex);
    const auto at =
        std::ranges::find(cloud_.boxes, node, [](const MemoryObjects* each) { return each->id_; });
    if (at == cloud_.boxes.end() || !(*at)->present_ || !present_ || !(*at)->handler_)
      return Fail(Reaction::kReconnect, "no answer");
    MemoryObjects& box = **at;
    const Handler handler = box.handler_;
    ++box.calls_;
    lock.unlock();
    auto answer = handler(id_, path, body);
    lock.lock();
    --box.calls_;
    cloud_.answered.notify_all();
    return answer;
  }
  void Handle(std::string, Handler handler) override {
    const std::lock_guard lock(cloud_.mutex);
    handler_ = std::move(handler);
  }

 private:
  class OpenFile : public OpenObject {
   public:
    OpenFile(std::filesystem::path path, ObjectInfo info) : path_(std::move(path)), info_(std::move(info)) {}
    ~OpenFile() override {
      std::error_code ignored;
      std::filesystem::remove(path_, ignored);
    }
    const std::filesystem::path& path() const override { return path_; }
    const ObjectInfo& info() const override { return info_; }

   private:
    std::filesystem::path path_;
    ObjectInfo info_;
  };
  static ObjectInfo InfoOf(const std::string& name, const MemoryCloud::Entry& entry) {
    return {.name = name,
            .size = entry.bytes.size(),
            .digest = {},
            .copies = 2,
            .stamp = entry.stamp,
            .holders = {},
            .first_since = entry.first_since};
  }

  MemoryCloud& cloud_;
  NodeId id_;
  bool present_ = true;
  Handler handler_;
  int calls_ = 0;  // that are in `handler_`
};

}  // namespace hs
