// Images that are on the box of the person who deploys: in podman's or Docker's store, or built there and then.
//
// As with Compose, what is there goes before what a registry has, so that a build needs no push. Blocks, and is for the
// command line.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "base/result.h"
#include "runtime/image/reference.h"
#include "wire/compose/compose.h"

namespace hs {

// In skopeo's words, for ImageFetcher::FromStore; empty: no store here has it. A store that cannot be asked is an error.
Result<std::string> FindInStores(const ImageName& name);

// A source that skopeo can read. Docker's client saves an image of its store to `file`; other sources stay as they are.
Result<std::string> ReadableSource(const std::string& source, const std::filesystem::path& file);

// Takes the images of a `docker save` file into podman's store. Returns their names.
Result<std::vector<std::string>> LoadArchive(const std::filesystem::path& file);

// With podman, buildah or docker, whichever is there; what they say goes to standard error. `directory`: where the paths
// in `build` begin. Returns where the image is, as FindInStores does.
Result<std::string> BuildImage(const ImageSource::Build& build, const std::filesystem::path& directory,
                               const ImageName& name, const std::string& platform);

// What to run for that; the first word is `tool`.
std::vector<std::string> BuildWords(const std::string& tool, const ImageSource::Build& build,
                                    const std::filesystem::path& directory, const ImageName& name,
                                    const std::string& platform);

}  // namespace hs
