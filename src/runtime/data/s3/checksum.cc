#include "runtime/data/s3/checksum.h"

#include <algorithm>
#include <utility>

#include "base/encoding.h"
#include "base/text.h"
#include "runtime/data/talk/xml.h"

namespace hs::s3 {
namespace {

std::string CrcText(const Crc& crc, std::uint64_t value) {
  std::string bytes;
  for (unsigned bits = crc.bits(); bits > 0; bits -= 8) bytes += static_cast<char>(value >> (bits - 8));
  return Base64Of(bytes);
}

}  // namespace

std::string Checksum::Name() const {
  std::string name = algorithm;
  for (char& c : name) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c;
  return name;
}

std::string Checksum::Xml() const { return algorithm.empty() ? "" : Tag("Checksum" + Name(), value); }

void Checksum::AddTo(HttpHeaders& headers) const {
  if (algorithm.empty()) return;
  headers.emplace_back(Header(), value);
  headers.emplace_back("x-amz-checksum-type", Type());
}

std::string AlgorithmOf(std::string_view name) {
  std::string algorithm = Lower(name);
  return algorithm;
}

const Crc* CrcOf(std::string_view algorithm) {
  if (algorithm == "crc32") return &Crc::Ieee32();
  if (algorithm == "crc32c") return &Crc::Castagnoli32();
  return algorithm == "crc64nvme" ? &Crc::Nvme64() : nullptr;
}

std::vector<Checksum> ChecksumsIn(const HttpHeaders& headers) {
  std::vector<Checksum> found;
  for (const auto& [name, value] : headers) {
    if (!name.starts_with(kChecksumHeader)) continue;
    const std::string algorithm = name.substr(kChecksumHeader.size());
    if (CrcOf(algorithm) != nullptr || algorithm == "sha1" || algorithm == "sha256")
      found.push_back({algorithm, value});
  }
  return found;
}

RunningChecksum::RunningChecksum(std::string algorithm)
    : algorithm_(std::move(algorithm)), crc_(CrcOf(algorithm_)) {
  if (algorithm_ == "sha1") digest_.emplace(RunningDigest::Kind::kSha1);
  if (algorithm_ == "sha256") digest_.emplace(RunningDigest::Kind::kSha256);
}

void RunningChecksum::Add(std::string_view bytes) {
  if (crc_ != nullptr) value_ = crc_->Extend(value_, bytes);
  if (digest_) digest_->Add(bytes);
}

Checksum RunningChecksum::Finish() {
  if (crc_ != nullptr) return {algorithm_, CrcText(*crc_, value_)};
  return digest_ ? Checksum{algorithm_, Base64Of(digest_->Finish())} : Checksum{};
}

Checksum JoinChecksums(const std::string& algorithm, bool composite, const std::vector<PartChecksum>& parts) {
  const Crc* crc = CrcOf(algorithm);
  if (composite || crc == nullptr) {
    RunningChecksum running(algorithm);
    for (const PartChecksum& part : parts) running.Add(ParseBase64(part.value).value_or(""));
    return {algorithm, running.Finish().value + "-" + std::to_string(parts.size())};
  }
  std::uint64_t whole = 0;
  for (const PartChecksum& part : parts) {
    std::uint64_t value = 0;
    for (const char byte : ParseBase64(part.value).value_or(""))
      value = value << 8 | static_cast<unsigned char>(byte);
    whole = crc->Combine(whole, value, part.size);
  }
  return {algorithm, CrcText(*crc, whole)};
}

}  // namespace hs::s3
