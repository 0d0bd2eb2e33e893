// Looks into a document that anybody may have written: what is not there is empty, however deep one looks.
//
// Reading a value takes it, and Untaken() names all others. So a reader reads only what it carries over or names in a
// note of its own. To decide without taking, it peeks.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "wire/elsewhere/tree.h"

namespace hs::elsewhere {

// What may stay untaken without a word. A null always may.
struct Harmless {
  // Keys from the root on, joined by dots, without places in lists: `Job.Meta`. One `*` stands for any text. All below such
  // a key is harmless too. `KEY=VALUE` holds for this value only.
  std::span<const std::string_view> keys;
  // A program wrote the document, with 0, false or something empty for each key that is not set.
  bool zero_is_unset = false;
  std::string_view written_by_hand = {};  // but not below this key
};

class Field {
 public:
  Field() = default;
  explicit Field(const TreeNode* node) : node_(node) {}

  Field operator[](std::string_view key) const;
  explicit operator bool() const { return node_ != nullptr && node_->kind != TreeNode::Kind::kNull; }

  std::string_view Peek() const;  // as Text(), and takes nothing
  std::string Text() const;       // of a text, a number or a truth value; else empty
  std::string Or(std::string_view otherwise) const;
  // These take the value only if it is of their kind.
  bool Is(std::string_view text) const;
  bool Yes() const;  // true or false
  std::optional<int> Number() const;
  std::optional<long long> Whole() const;
  std::string Count(int otherwise) const;

  std::vector<Field> Items() const;
  Field First() const;  // of a list
  std::vector<std::pair<std::string, Field>> Entries() const;
  std::vector<std::string> Texts() const;  // of a list

  // With all below it: it is carried over or named as a whole.
  void TakeAll() const;
  bool AnyTaken() const;
  // The keys below it that are neither taken nor harmless: `spec.dnsConfig (nameservers, options)`. Values are not shown,
  // since they may be passwords. `root` is this field's own key for `harmless`.
  std::vector<std::string> Untaken(std::string_view root, const Harmless& harmless) const;

 private:
  const TreeNode* node_ = nullptr;
};

std::optional<int> NumberOf(std::string_view text);

}  // namespace hs::elsewhere
