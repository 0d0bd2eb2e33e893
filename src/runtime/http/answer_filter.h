// Resolves the quotes (base/quote.h) in all that the API sends to one caller.
//
//   a node           gets them marked, and resolves them for its own caller
//   admin, deploy    get their text, from which the box that made it has removed the passwords
//   everybody else   gets none of it
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "api/api.h"

namespace hs {

class Passwords;

class AnswerFilter {
 public:
  AnswerFilter() = default;
  // `view` is called only for sentences of older boxes, which still have their passwords.
  AnswerFilter(const std::optional<Who>& who, std::function<NodeView()> view)
      : who_(who.value_or(Who{})), view_(std::move(view)) {}

  // JSON, or whole server-sent events with JSON.
  std::string Json(std::string text) const;
  // For EncodeReports(), which writes no JSON.
  NodeView Reports(NodeView view) const;

 private:
  std::string Sentence(std::string_view text, std::optional<Passwords>& known) const;

  Who who_;
  std::function<NodeView()> view_;
};

}  // namespace hs
