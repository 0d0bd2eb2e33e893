#include "tls.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <memory>
#include <utility>

namespace storm {
namespace {

using namespace std::string_literals;

constexpr char kChangeCipherSpec = 20, kHandshake = 22, kApplicationData = 23;  // records
constexpr char kClientHello = 1, kServerHello = 2, kFinished = 20;              // messages
constexpr std::size_t kServerName = 0, kGroups = 10, kSignatures = 13, kVersions = 43, kKeyShare = 51;
constexpr std::size_t kX25519 = 29;
constexpr std::size_t kHashBytes = 32, kShareBytes = 32, kTagBytes = 16, kHeaderBytes = 5;

const unsigned char* In(std::string_view text) { return reinterpret_cast<const unsigned char*>(text.data()); }
unsigned char* Out(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }

std::string BigEndian(std::uint64_t number, std::size_t width) {
  std::string bytes(width, '\0');
  for (; width > 0; number >>= 8) bytes[--width] = static_cast<char>(number);
  return bytes;
}

std::size_t NumberAt(std::string_view bytes, std::size_t offset, std::size_t width) {
  std::size_t number = 0;
  if (offset > bytes.size()) return 0;
  for (const char byte : bytes.substr(offset, width)) number = number << 8 | static_cast<unsigned char>(byte);
  return number;
}

std::string WithLength(std::size_t width, const std::string& bytes) {
  return BigEndian(bytes.size(), width) + bytes;
}
std::string Extension(std::size_t type, const std::string& bytes) {
  return BigEndian(type, 2) + WithLength(2, bytes);
}
std::string Zeros() { return BigEndian(0, kHashBytes); }

std::string Hash(std::string_view bytes) {
  std::string hash = Zeros();
  EVP_Digest(bytes.data(), bytes.size(), Out(hash), nullptr, EVP_sha256(), nullptr);
  return hash;
}

std::string Hmac(std::string_view key, std::string_view bytes) {
  std::string mac = Zeros();
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), In(bytes), bytes.size(), Out(mac), nullptr);
  return mac;
}

// HKDF-Expand-Label of section 7.1, for at most one block.
std::string Expand(std::string_view secret, const std::string& label, const std::string& context,
                   std::size_t bytes = kHashBytes) {
  return Hmac(secret, BigEndian(bytes, 2) + WithLength(1, "tls13 " + label) + WithLength(1, context) + '\1')
      .substr(0, bytes);
}

EVP_PKEY* OwnKey() {
  static EVP_PKEY* const key =
      EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, nullptr, In(Hash("storm")), kShareBytes);
  return key;
}

// Empty if the server's share is not valid.
std::string SharedSecret(std::string_view share) {
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> peer(
      EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, nullptr, In(share), share.size()), EVP_PKEY_free);
  static EVP_PKEY_CTX* const context = EVP_PKEY_CTX_new(OwnKey(), nullptr);
  std::string secret(kShareBytes, '\0');
  std::size_t size = secret.size();
  const bool derived = peer && EVP_PKEY_derive_init(context) == 1 &&
                       EVP_PKEY_derive_set_peer(context, peer.get()) == 1 &&
                       EVP_PKEY_derive(context, Out(secret), &size) == 1;
  return derived ? secret : "";
}

// Encrypts or decrypts in place. The last kTagBytes of `text` are the tag. False if it does not match.
bool Crypt(bool encrypt, std::string_view key, std::string_view nonce, std::string_view header,
           std::string& text) {
  static EVP_CIPHER_CTX* const context = EVP_CIPHER_CTX_new();
  const int length = static_cast<int>(text.size() - kTagBytes);
  unsigned char* tag = Out(text) + length;
  int written = 0;
  EVP_CipherInit_ex(context, EVP_aes_128_gcm(), nullptr, In(key), In(nonce), encrypt ? 1 : 0);
  EVP_CipherUpdate(context, nullptr, &written, In(header), static_cast<int>(header.size()));
  EVP_CipherUpdate(context, Out(text), &written, In(text), length);
  if (!encrypt) EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, kTagBytes, tag);
  if (EVP_CipherFinal_ex(context, tag, &written) != 1) return false;
  return !encrypt || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_GET_TAG, kTagBytes, tag) == 1;
}

}  // namespace

TlsClient::Direction::Direction(std::string traffic_secret)
    : secret(std::move(traffic_secret)),
      key(Expand(secret, "key", "", 16)),
      iv(Expand(secret, "iv", "", 12)) {}

std::string TlsClient::Direction::NextNonce() {
  std::string nonce = BigEndian(records++, iv.size());
  for (std::size_t i = 0; i < nonce.size(); ++i) nonce[i] = static_cast<char>(nonce[i] ^ iv[i]);
  return nonce;
}

TlsClient::TlsClient(const std::string& host, std::string& wire) {
  std::string share(kShareBytes, '\0');
  std::size_t size = share.size();
  EVP_PKEY_get_raw_public_key(OwnKey(), Out(share), &size);
  const std::string extensions =
      Extension(kServerName, WithLength(2, '\0' + WithLength(2, host))) +
      Extension(kGroups, WithLength(2, BigEndian(kX25519, 2))) +
      Extension(kSignatures, WithLength(2, "\4\3\5\3\10\4")) +  // P-256, P-384, RSA-PSS
      Extension(kVersions, WithLength(1, "\3\4")) +
      Extension(kKeyShare, WithLength(2, BigEndian(kX25519, 2) + WithLength(2, share)));
  // The legacy version, the random, no session, TLS_AES_128_GCM_SHA256, and no compression.
  transcript_ = kClientHello + WithLength(3, "\3\3" + Zeros() + '\0' + WithLength(2, "\x13\1") + "\1\0"s +
                                                 WithLength(2, extensions));
  wire += kHandshake + "\3\1"s + WithLength(2, transcript_);
}

void TlsClient::Write(std::string_view plain, std::string& wire) {
  waiting_ += plain;
  if (established_ && !waiting_.empty()) WriteRecord(kApplicationData, std::exchange(waiting_, ""), wire);
}

void TlsClient::WriteRecord(char type, std::string_view content, std::string& wire) {
  std::string text = std::string(content) + type + std::string(kTagBytes, '\0');
  const std::string header = kApplicationData + "\3\3"s + BigEndian(text.size(), 2);
  Crypt(true, out_.key, out_.NextNonce(), header, text);
  wire += header + text;
}

bool TlsClient::Read(std::string_view bytes, std::string& plain, std::string& wire) {
  partial_record_ += bytes;
  while (true) {
    const std::size_t size = kHeaderBytes + NumberAt(partial_record_, 3, 2);
    if (partial_record_.size() < size) return true;
    if (!ReadRecord(std::string_view(partial_record_).substr(0, size), plain, wire)) return false;
    partial_record_.erase(0, size);
  }
}

bool TlsClient::ReadRecord(std::string_view record, std::string& plain, std::string& wire) {
  std::string text(record.substr(kHeaderBytes));
  if (record[0] == kChangeCipherSpec) return true;
  if (in_.key.empty()) return record[0] == kHandshake && ReadHandshake(text, wire);
  if (text.size() <= kTagBytes ||
      !Crypt(false, in_.key, in_.NextNonce(), record.substr(0, kHeaderBytes), text))
    return false;
  const std::size_t end =
      text.find_last_not_of('\0', text.size() - kTagBytes - 1);  // the type, before padding
  if (end == std::string::npos) return false;
  if (text[end] == kHandshake)
    return established_ || ReadHandshake(text.substr(0, end), wire);  // tickets are unused
  if (text[end] != kApplicationData) return false;
  plain.append(text, 0, end);
  return true;
}

bool TlsClient::ReadHandshake(std::string_view bytes, std::string& wire) {
  partial_message_ += bytes;
  while (true) {
    const std::size_t size = 4 + NumberAt(partial_message_, 1, 3);
    if (partial_message_.size() < size) return true;
    const std::string message = partial_message_.substr(0, size);
    partial_message_.erase(0, size);
    transcript_ += message;
    if (in_.key.empty()) {
      if (message[0] != kServerHello || !ReadServerHello(message)) return false;
    } else if (message[0] == kFinished) {
      FinishHandshake(wire);
    }
  }
}

bool TlsClient::ReadServerHello(std::string_view message) {
  constexpr std::size_t kFirstExtension = 44;  // after the fixed fields, with an empty session
  std::size_t at = kFirstExtension;
  while (at < message.size() && NumberAt(message, at, 2) != kKeyShare) at += 4 + NumberAt(message, at + 2, 2);
  at += 8;  // the extension's type and length, and the share's group and length
  if (at + kShareBytes > message.size()) return false;
  const std::string shared = SharedSecret(message.substr(at, kShareBytes));
  if (shared.empty()) return false;
  static const std::string salt = Expand(Hmac(Zeros(), Zeros()), "derived", Hash(""));
  handshake_secret_ = Hmac(salt, shared);
  const std::string hash = Hash(transcript_);
  in_ = Direction(Expand(handshake_secret_, "s hs traffic", hash));
  out_ = Direction(Expand(handshake_secret_, "c hs traffic", hash));
  return true;
}

void TlsClient::FinishHandshake(std::string& wire) {
  const std::string hash = Hash(std::exchange(transcript_, ""));
  WriteRecord(kHandshake, kFinished + WithLength(3, Hmac(Expand(out_.secret, "finished", ""), hash)), wire);
  const std::string master = Hmac(Expand(handshake_secret_, "derived", Hash("")), Zeros());
  in_ = Direction(Expand(master, "s ap traffic", hash));
  out_ = Direction(Expand(master, "c ap traffic", hash));
  established_ = true;
  Write("", wire);
}

}  // namespace storm
