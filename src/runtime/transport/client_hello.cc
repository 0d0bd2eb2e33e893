#include "runtime/transport/client_hello.h"

#include <cstddef>
#include <cstdint>

namespace hs {
namespace {

// Takes pieces from the front; empty ones once the bytes have run out.
class HelloReader {
 public:
  explicit HelloReader(std::string_view bytes) : left_(bytes) {}
  std::string_view Take(std::size_t size) {
    if (size > left_.size()) {
      left_ = {};
      return {};
    }
    const std::string_view taken = left_.substr(0, size);
    left_.remove_prefix(size);
    return taken;
  }
  std::size_t Number(std::size_t bytes) {
    std::size_t value = 0;
    for (const char byte : Take(bytes)) value = value << 8 | static_cast<std::uint8_t>(byte);
    return value;
  }
  std::string_view Block(std::size_t length_bytes) { return Take(Number(length_bytes)); }
  bool empty() const { return left_.empty(); }

 private:
  std::string_view left_;
};

}  // namespace

std::string_view ServerNameIn(std::string_view first_bytes) {
  constexpr std::size_t kHandshake = 22, kClientHello = 1, kServerName = 0, kHostName = 0;
  HelloReader record(first_bytes);
  if (record.Number(1) != kHandshake) return {};
  record.Take(2);
  HelloReader handshake(record.Block(2));
  if (handshake.Number(1) != kClientHello) return {};
  HelloReader hello(handshake.Block(3));
  hello.Take(2 + 32);  // version, random
  hello.Block(1);      // session
  hello.Block(2);      // ciphers
  hello.Block(1);      // compressions
  HelloReader extensions(hello.Block(2));
  while (!extensions.empty()) {
    const std::size_t type = extensions.Number(2);
    HelloReader content(extensions.Block(2));
    if (type != kServerName) continue;
    HelloReader names(content.Block(2));
    return names.Number(1) == kHostName ? names.Block(2) : std::string_view();
  }
  return {};
}

}  // namespace hs
