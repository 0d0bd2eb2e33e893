// A reason beside its sentence. Internal to wire/.
//
// `derived` is what wire/released makes of the sentence. It stands in for an absent reason, so "no reason" is sent too where the
// sentence would suggest one.
#pragma once

#include "wire/convert.h"
#include "wire/names.h"
#include "wire/released/reasons.h"

namespace hs::wire {

inline void PackReason(const Reason& in, pb::Reason& out) {
  out.set_code(static_cast<std::uint32_t>(in.code));
  out.set_about(CleanText(in.about, kWordsMax));
  out.set_other(CleanText(in.other, kWordsMax));
}

inline Reason UnpackReason(const pb::Reason& in, Check& check) {
  Reason out{ReasonCodeOf(in.code())};
  if (!out) return out;
  check.TakeText(in.about(), kWordsMax, out.about, "reason.about");
  check.TakeText(in.other(), kWordsMax, out.other, "reason.other");
  return out;
}

template <typename Message>
void PackReasonOf(const Reason& in, const Reason& derived, Message& out) {
  if (in || derived) PackReason(in, *out.mutable_reason());
}

template <typename Message>
Reason UnpackReasonOf(const Message& in, Reason derived, Check& check) {
  return in.has_reason() ? UnpackReason(in.reason(), check) : std::move(derived);
}

}  // namespace hs::wire
