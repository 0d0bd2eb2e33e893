// Several lambdas as one visitor for std::visit.
#pragma once

namespace hs {

template <typename... Cases>
struct Overloaded : Cases... {
  using Cases::operator()...;
};
template <typename... Cases>
Overloaded(Cases...) -> Overloaded<Cases...>;  // clang 16 does not deduce this from the aggregate

}  // namespace hs
