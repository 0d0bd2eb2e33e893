// The part of RequestKinds that shares what was learned with other boxes, as the text of a note.
#include <fmt/format.h>

#include <algorithm>

#include "base/text.h"
#include "core/control/request_kinds.h"

namespace hs {
namespace {

constexpr double kStorePauseFirst = 5, kStorePauseMax = 1800;  // seconds
constexpr double kStoredAnswers = 32;  // The late answers of one lock must not outweigh a note.
constexpr std::string_view kUsualName = "usual";
constexpr std::string_view kMostlyWork = "work", kHasRoom = "room";
constexpr double kRoomTookMax = 600;  // seconds

bool IsKindName(std::string_view name) {
  return !name.empty() && name.size() <= 12 && std::ranges::all_of(name, [](char c) {
    return (c >= '0' && c <= '9') || c == kUploadMark || c == kAssetMark;
  });
}

}  // namespace

// A line has a name, the normal time in microseconds or -1, and the usual number of open requests or -1 for work.
// kMostlyWork follows if only few requests of the kind last. A further line that ends with kHasRoom has a KindRoom.
std::string RequestKinds::Text() const {
  std::string text = fmt::format("{} {:.0f} -1\n", kUsualName, usual() * 1e6);
  for (const auto& [name, kind] : kinds_) {
    const bool lasts = !kind.is_doubted &&
                       (kind.role == Role::kLasts || (kind.role == Role::kHolds && kind.usual_open >= 1));
    if (!IsKindName(name)) continue;
    if (const std::optional<KindRoom> room = kind.probe.room())
      text += fmt::format("{} {:.0f} {:.0f} {}\n", name, std::min(room->took, kRoomTookMax) * 1e6,
                          room->usual_open, kHasRoom);
    if (kind.learned < kQuietInside && !lasts) continue;
    text += fmt::format("{} {:.0f} {:.0f}", name, kind.learned > 0 ? kind.normal * 1e6 : -1,
                        lasts ? kind.usual_open : -1);
    text += lasts && kind.IsMostlyWork() ? fmt::format(" {}\n", kMostlyWork) : "\n";
  }
  return text;
}

void RequestKinds::Adopt(std::string_view text) {
  while (!text.empty()) {
    const std::vector<std::string_view> words = Split(TakeUpTo(text, '\n'), ' ');
    int normal_us = 0, usual_open = 0;
    if (words.size() < 3 || !ReadInteger(words[1], normal_us) || !ReadInteger(words[2], usual_open)) continue;
    const double normal = std::clamp(normal_us / 1e6, 0.0, kPromptSeconds);
    if (words[0] == kUsualName && normal_sum_ == 0) RaiseUsual(normal);
    if (!IsKindName(words[0]) || kinds_.size() >= kRequestKindsMax) continue;
    Kind& kind = kinds_[std::string(words[0])];
    if (words.back() == kHasRoom) {
      if (normal_us > 0) kind.probe.Adopt({normal_us / 1e6, std::clamp<double>(usual_open, 0, kLimitMax)});
      continue;
    }
    if (usual_open >= 0) {
      if (kind.role == Role::kWork && words.back() != kMostlyWork)
        kind.late_count = std::max(kind.late_count, kQuietInside);
      kind.role = std::max(kind.role, Role::kHolds);
      kind.usual_open = std::max(kind.usual_open, std::min<double>(usual_open, kLimitMax));
    }
    if (normal_us < 0 || kind.learned >= kQuietInside) continue;
    // A new version or another box may take another time, so a few answers outweigh this one.
    kind.normal = normal;
    kind.learned = kQuietInside;
    kind.prompt_count = kind.late_count > 0 ? kQuietInside : kStoredAnswers;
    kind.is_settled = true;
    // Long polls with early answers can be stored as slow work.
    kind.is_work_in_calm = kind.late_count == 0 && normal < kProbedSeconds;
  }
}

bool RequestKinds::IsWorthStoring(std::string_view stored) const {
  RequestKinds before, after;
  before.Adopt(stored);
  after.Adopt(Text());
  const bool has_work = usual() >= kQuickSeconds;
  return std::ranges::any_of(after.kinds_, [&](const auto& entry) {
    const Kind& kind = entry.second;
    const auto old = before.kinds_.find(entry.first);
    const std::optional<KindRoom> room = kind.probe.room();
    if (old == before.kinds_.end()) return has_work || kind.role != Role::kWork || room;
    const std::optional<KindRoom> old_room = old->second.probe.room();
    if (room.has_value() != old_room.has_value()) return true;
    if (room && room->usual_open > UsualPlaces(old_room->usual_open)) return true;
    return kind.role != old->second.role || kind.late_count != old->second.late_count ||
           std::max(kind.normal, old->second.normal) >
               3 * std::min(kind.normal, old->second.normal) + kQuickSeconds ||
           kind.usual_open > UsualPlaces(old->second.usual_open);
  });
}

std::optional<std::string> RequestKinds::Exchange(Time time, std::string_view stored) {
  const double now = ToSeconds(time - Time{});
  if (stored != adopted_) Adopt(adopted_ = stored);
  const bool is_in_use =
      std::ranges::any_of(kinds_, [&](const auto& entry) { return entry.second.seen_at > exchanged_at_; });
  if (now < store_not_before_ || !is_in_use) return std::nullopt;
  exchanged_at_ = now;
  if (!IsWorthStoring(stored)) return std::nullopt;
  store_pause_ = std::clamp(2 * store_pause_, kStorePauseFirst, kStorePauseMax);
  store_not_before_ = now + store_pause_;
  return Text();
}

}  // namespace hs
