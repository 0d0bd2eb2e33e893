#include "core/placement/version_scene.h"

#include <cmath>

namespace hs {
namespace {

// With at most `decimals` digits after the point, and no zeros at the end.
std::string PercentWords(double share, int decimals) {
  const double unit = std::pow(10, decimals);
  std::string text = std::to_string(std::round(share * 100 * unit) / unit);
  text.erase(text.find_last_not_of('0') + 1);
  if (text.back() == '.') text.pop_back();
  return text + " %";
}

}  // namespace

// A cookie keeps a client with one replica, and so all errors that this client provokes.
double ErrorDifferenceOf(const ServiceSpec& spec) {
  if (spec.outliers.errors_permille != 0) return spec.outliers.errors_permille / 1000.0;
  return spec.sticky.empty() ? 0.01 : 0.5;
}

std::string ProportionWords(Proportion proportion) {
  return std::to_string(proportion.bad) + " of " + std::to_string(proportion.all) + " requests (" +
         PercentWords(proportion.share(), 1) + ")";
}

std::string ErrorWords(Proportion fresh, Proportion old, const char* when) {
  return "the new version failed " + ProportionWords(fresh) + ", the old one " + ProportionWords(old) + " " +
         when;
}

std::string SlowWords(Proportion fresh, Proportion old, std::size_t slow_class, const char* when) {
  return "the new version took over " + std::to_string(ToMs(StartOfClass(slow_class))) + " ms for " +
         ProportionWords(fresh) + ", the old one for " + ProportionWords(old) + " " + when;
}

std::string ConfidenceWords(const ServiceSpec& spec) {
  return ", at a confidence of " + PercentWords(1 - DoubtOf(spec.outliers), 4);
}

}  // namespace hs
