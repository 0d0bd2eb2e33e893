#include "wire/elsewhere/field.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <set>

#include "base/text.h"
#include "wire/names.h"

namespace hs::elsewhere {
namespace {

bool Fits(std::string_view pattern, std::string_view path, const TreeNode& node) {
  if (const std::size_t equals = pattern.find('='); equals != pattern.npos) {
    if (node.kind != TreeNode::Kind::kScalar || pattern.substr(equals + 1) != node.text) return false;
    pattern = pattern.substr(0, equals);
  }
  const std::size_t star = pattern.find('*');
  if (star == pattern.npos) return pattern == path;
  return path.starts_with(pattern.substr(0, star)) && path.substr(star).ends_with(pattern.substr(star + 1));
}

bool IsAllTaken(const TreeNode& node) {
  if (node.children.empty()) return node.taken || node.kind == TreeNode::Kind::kNull;
  return std::ranges::all_of(node.children, IsAllTaken);
}

class UntakenKeys {
 public:
  struct Key {
    std::string shown;
    std::set<std::string> inner;  // keys below it
  };

  UntakenKeys(std::string_view root, const Harmless& harmless) : harmless_(harmless), path_(root) {}

  std::vector<Key> Below(const TreeNode& node, const std::string& shown, bool by_program) {
    std::vector<Key> keys;
    const bool list = node.kind == TreeNode::Kind::kList;
    for (std::size_t at = 0; at < node.children.size(); ++at) {
      const TreeNode& child = node.children[at];
      if (IsAllTaken(child)) continue;
      const std::size_t size = path_.size();
      if (!list) path_.append(".").append(child.key);
      const std::string own = list ? fmt::format("{}[{}]", shown, NameOfItem(child, at))
                                   : shown + (shown.empty() ? "" : ".") + child.key;
      Add(child, own, by_program && (list || child.key != harmless_.written_by_hand), keys);
      path_.resize(size);
    }
    return keys;
  }

 private:
  static std::string NameOfItem(const TreeNode& item, std::size_t at) {
    for (const TreeNode& entry : item.children)
      if ((entry.key == "name" || entry.key == "Name") && !entry.text.empty())
        return entry.text.substr(0, 63);
    return std::to_string(at);
  }

  void Add(const TreeNode& node, const std::string& shown, bool by_program, std::vector<Key>& keys) {
    const auto fits = [&](std::string_view pattern) { return Fits(pattern, path_, node); };
    if (std::ranges::any_of(harmless_.keys, fits)) return void(++spared_);
    if (node.children.empty()) {
      const bool zero = node.text.empty() || node.text == "0" || node.text == "false";
      if (!by_program || !zero) keys.push_back({shown, {}});
      return;
    }
    const std::size_t spared = spared_;
    std::vector<Key> below = Below(node, shown, by_program);
    // It is named as a whole only if all of it is left out.
    if (below.empty() || spared != spared_ || Field(&node).AnyTaken()) {
      std::ranges::move(below, std::back_inserter(keys));
      return;
    }
    Key& whole = keys.emplace_back(Key{shown, {}});
    for (Key& key : below) {
      whole.inner.merge(key.inner);
      if (node.kind == TreeNode::Kind::kMap) whole.inner.insert(key.shown.substr(shown.size() + 1));
    }
  }

  const Harmless& harmless_;
  std::string path_;
  std::size_t spared_ = 0;  // harmless keys so far
};

}  // namespace

Field Field::operator[](std::string_view key) const {
  if (node_ == nullptr || node_->kind != TreeNode::Kind::kMap) return {};
  const auto found = std::ranges::find(node_->children, key, &TreeNode::key);
  if (found == node_->children.end()) return {};
  if (found->kind != TreeNode::Kind::kScalar && found->children.empty()) found->taken = true;
  return Field(&*found);
}

std::string_view Field::Peek() const { return node_ == nullptr ? std::string_view() : node_->text; }

std::string Field::Text() const {
  if (node_ != nullptr && node_->kind == TreeNode::Kind::kScalar) node_->taken = true;
  return std::string(Peek());
}

std::string Field::Or(std::string_view otherwise) const {
  const std::string text = Text();
  return text.empty() ? std::string(otherwise) : text;
}

bool Field::Is(std::string_view text) const { return Peek() == text && Text() == text; }

bool Field::Yes() const {
  const std::string word = Lower(std::string(Peek().substr(0, 6)));
  const bool yes = word == "true" || word == "yes" || word == "on";
  if (yes || word == "false" || word == "no" || word == "off") node_->taken = true;
  return yes;
}

std::optional<int> Field::Number() const { return NumberOf(Peek()) ? NumberOf(Text()) : std::nullopt; }

std::optional<long long> Field::Whole() const {
  return ParseInteger<long long>(Peek()) ? ParseInteger<long long>(Text()) : std::nullopt;
}

std::string Field::Count(int otherwise) const { return std::to_string(Number().value_or(otherwise)); }

std::vector<Field> Field::Items() const {
  std::vector<Field> items;
  if (node_ != nullptr && node_->kind == TreeNode::Kind::kList)
    for (const TreeNode& item : node_->children) items.emplace_back(&item);
  return items;
}

Field Field::First() const {
  const bool any = node_ != nullptr && node_->kind == TreeNode::Kind::kList && !node_->children.empty();
  return any ? Field(node_->children.data()) : Field();
}

std::vector<std::pair<std::string, Field>> Field::Entries() const {
  std::vector<std::pair<std::string, Field>> entries;
  if (node_ != nullptr && node_->kind == TreeNode::Kind::kMap)
    for (const TreeNode& entry : node_->children)
      if (!entry.key.ends_with(kEarlierValue)) entries.emplace_back(entry.key, Field(&entry));
  return entries;
}

std::vector<std::string> Field::Texts() const {
  std::vector<std::string> texts;
  for (const Field& item : Items()) texts.push_back(item.Text());
  return texts;
}

void Field::TakeAll() const {
  if (node_ == nullptr) return;
  node_->taken = true;
  for (const TreeNode& child : node_->children) Field(&child).TakeAll();
}

bool Field::AnyTaken() const {
  if (node_ == nullptr) return false;
  return node_->taken ||
         std::ranges::any_of(node_->children, [](const TreeNode& child) { return Field(&child).AnyTaken(); });
}

std::vector<std::string> Field::Untaken(std::string_view root, const Harmless& harmless) const {
  std::vector<std::string> texts;
  if (node_ == nullptr) return texts;
  for (const auto& key : UntakenKeys(root, harmless).Below(*node_, "", harmless.zero_is_unset))
    texts.push_back(key.inner.empty() ? key.shown
                                      : fmt::format("{} ({})", key.shown, fmt::join(key.inner, ", ")));
  return texts;
}

std::optional<int> NumberOf(std::string_view text) { return ParseInteger<int>(text); }

}  // namespace hs::elsewhere
