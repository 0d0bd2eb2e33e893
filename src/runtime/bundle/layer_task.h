// What homeostat-bundle is asked to do with a layer of an image, and the format of a layer's needs.
//
// A layer that is unpacked alone assumes things about the layers below it: its needs. Where they hold, overlayfs shows the
// same tree as applying the layers in order does (OCI image specification, "Applying Changesets").
#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace hs {

// A file of needs has one record for each, sorted by path: this letter, a path such as a/b, and a zero byte.
enum class LayerNeed : char {
  kPlainFolder = 'p',  // lower layers have nothing there, or a folder of root with mode 755 and no attributes
  kFolder = 'f',       // lower layers have a folder there
  kNothing = 'n',      // lower layers have nothing there
  kLowerLayers = '*',  // never holds, and has no path: the layer cannot be unpacked alone
};

struct LayerTask {
  enum class Kind {
    kAlone,      // `into` is incomplete if the needs are kLowerLayers
    kNeedsOnly,  // `into` stays empty
    kOnTop,      // applies the layer to `below`, and `into` receives the difference
  };

  Kind kind = Kind::kAlone;
  std::filesystem::path into;           // an empty directory
  std::filesystem::path needs = {};     // an empty file that receives them; empty: they are not asked for
  std::vector<std::string> below = {};  // names of folders beside `into`, the lowest first

  // The helper's arguments.
  std::vector<std::string> Words() const {
    std::vector<std::string> words{kind == Kind::kAlone   ? "layer"
                                   : kind == Kind::kOnTop ? "apply"
                                                          : "needs",
                                   into.string()};
    if (!needs.empty()) words.push_back(needs.string());
    words.insert(words.end(), below.begin(), below.end());
    return words;
  }
};

// After the name of `into`: the work directory of overlayfs during kOnTop. The caller removes it.
inline constexpr const char* kLayerWorkSuffix = ".work";

}  // namespace hs
