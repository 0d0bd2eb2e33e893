// Images of a file that `config --deployed` wrote: `x-stored.image` is the digest of one that the cluster has.
//
// Such a file spells out what the image said. While it names the same image, the stored layers are taken and no registry is
// asked. When it names another one, what the former image said gives way to what the new one says. Pure.
#pragma once

#include <vector>

#include "runtime/image/manifest.h"
#include "wire/compose/compose.h"

namespace hs {

// A service among `kept` with the image that `service` names by its digest, its own former self first. Null: there is none.
const ServiceSpec* FindStoredImage(const std::vector<ServiceSpec>& kept, const ServiceSpec& service);

// False when the file asks for something else: another name, a build, a platform, a fresh pull, the image's own command.
bool AsksForStoredImage(const ServiceSpec& stored, const ImageSource& source, const ServiceSpec& service);

// The variants of the image keep what is their own, and get the file's changes.
void TakeStoredImage(const ServiceSpec& stored, ServiceSpec& service);

// Takes out of the file's values those that equal the values of the former image.
void DropWhatImageSaid(const ImageConfig& former, ImageSource& source, ServiceSpec& service);

}  // namespace hs
