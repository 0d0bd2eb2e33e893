// Finds a layer's needs (layer_task.h) from the names and kinds of its entries. No I/O.
//
// It errs to one side: a need too many costs a second unpacking, and a missing one gives a wrong tree.
#pragma once

#include <map>
#include <set>
#include <string>

namespace hs::bundle {

class LayerNeeds {
 public:
  enum class Entry { kFolder, kFile, kDevice, kWhiteout };  // kFile: also links and fifos

  // Paths are as a/b, and "" is the root. A whiteout has the path of what it hides.
  void Add(const std::string& path, Entry entry);
  void AddHardLink(const std::string& path, const std::string& target);
  void AddOpaque(const std::string& folder);

  // No later entry changes that.
  bool NeedsLowerLayers() const { return lower_layers_; }
  std::string Records() const;

 private:
  void UseFolder(const std::string& folder);

  std::map<std::string, Entry> entries_;
  std::set<std::string> unlisted_;  // folders that were used before any entry for them
  std::set<std::string> merged_;    // folders that lower layers must have
  std::set<std::string> opaque_;
  bool lower_layers_ = false;
};

// Of a/b it is a, and of a it is "".
std::string ParentOf(const std::string& path);

}  // namespace hs::bundle
