#include "core/control/limit_tick.h"

#include <algorithm>

namespace hs {

void AnswerTimes::Add(const AnswerTimes& more) {
  count += more.count;
  normal += more.normal;
  took += more.took;
}

void AnswerTimes::Scale(double factor) { *this = {count * factor, normal * factor, took * factor}; }

double AnswerTimes::Useful() const { return normal + kUnnoticed * count; }

double AnswerTimes::Weight(double usual) const { return std::min(count, Useful() / (usual + kUnnoticed)); }

}  // namespace hs
