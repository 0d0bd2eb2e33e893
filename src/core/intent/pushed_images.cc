#include "core/intent/pushed_images.h"

#include <algorithm>

#include "base/hash.h"

namespace hs {
namespace {

// Fields one after the other: length in decimal, a colon, the bytes.
void AddField(std::string& text, std::string_view field) {
  text += std::to_string(field.size());
  text += ':';
  text += field;
}

std::optional<std::string> TakeField(std::string_view& text) {
  std::size_t size = 0;
  std::size_t at = 0;
  for (; at < text.size() && at < 8 && text[at] >= '0' && text[at] <= '9'; ++at)
    size = size * 10 + static_cast<std::size_t>(text[at] - '0');
  if (at == 0 || at >= text.size() || text[at] != ':' || text.size() - at - 1 < size) return std::nullopt;
  std::string field(text.substr(at + 1, size));
  text.remove_prefix(at + 1 + size);
  return field;
}

}  // namespace

std::string PushedImageName(std::string_view image) {
  const std::uint64_t print = Hash64(image);
  std::uint8_t bytes[8];
  for (int i = 0; i < 8; ++i) bytes[i] = static_cast<std::uint8_t>(print >> (56 - 8 * i));
  return ".image-" + HexOf(bytes, sizeof bytes);
}

SecretDoc PackPushedImage(const PushedImage& image) {
  SecretDoc document{PushedImageName(image.name), {}, image.digest};
  std::string layers;
  for (const Digest& layer : image.layers) layers.append(layer.bytes.begin(), layer.bytes.end());
  for (const std::string_view field : {std::string_view(image.name), std::string_view(image.architecture),
                                       std::string_view(layers), std::string_view(image.config)})
    AddField(document.sealed, field);
  return document;
}

std::optional<PushedImage> UnpackPushedImage(const SecretDoc& secret) {
  if (!secret.name.starts_with(".image-")) return std::nullopt;
  std::string_view rest = secret.sealed;
  const auto name = TakeField(rest), architecture = TakeField(rest), layers = TakeField(rest),
             config = TakeField(rest);
  if (!name || !architecture || !layers || !config || layers->size() % Digest::kBytes != 0)
    return std::nullopt;
  PushedImage image{*name, secret.mark, *architecture, {}, *config};
  for (std::size_t at = 0; at < layers->size(); at += Digest::kBytes) {
    Digest& layer = image.layers.emplace_back();
    std::copy_n(layers->begin() + static_cast<std::ptrdiff_t>(at), Digest::kBytes, layer.bytes.begin());
  }
  return image;
}

}  // namespace hs
