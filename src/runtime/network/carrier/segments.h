// Splits the large TCP packets that a tun interface hands over, and joins segments for it again.
//
// The kernel then handles up to 64 KB at once on both boxes, and only the carrier sees single packets. Each packet between
// boxes is a complete IPv4 packet with valid checksums. Pure; never reads beyond what it is given.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace hs {

// Stands before each packet of a tun interface with IFF_VNET_HDR: struct virtio_net_hdr, whose header is not valid C++.
struct OffloadHeader {
  static constexpr std::uint8_t kNeedsChecksum = 1;
  static constexpr std::uint8_t kTcp = 1;
  std::uint8_t flags = 0;
  std::uint8_t kind = 0;  // 0: a single packet
  std::uint16_t header_bytes = 0;
  std::uint16_t segment_bytes = 0;
  std::uint16_t checksum_start = 0;
  std::uint16_t checksum_offset = 0;
};
static_assert(sizeof(OffloadHeader) == 10);

inline constexpr std::size_t kIpHeaderBytes = 20;
inline constexpr std::size_t kIpPacketMax = 65535;

inline bool IsIpv4(std::string_view packet) { return packet.size() >= kIpHeaderBytes && packet[0] >> 4 == 4; }
// Of a packet that IsIpv4, in host byte order.
std::uint32_t SourceOf(std::string_view packet);
std::uint32_t DestinationOf(std::string_view packet);

using TakePacket = std::function<void(std::string_view)>;

class SegmentSplitter {
 public:
  // `frame`: an OffloadHeader and a packet. A malformed one gives nothing.
  void Split(std::string_view frame, const TakePacket& take);
  // No piece is larger; at least 576. TCP gets smaller segments. Other packets are fragmented, also with the flag
  // "don't fragment": their sender has kept to the MTU of its own link, and may never send them again.
  void set_packet_bytes_max(std::size_t bytes) { packet_bytes_max_ = bytes; }

 private:
  void Fragment(std::string_view packet, const TakePacket& take);
  void SplitTcp(std::string_view packet, std::size_t segment_bytes, const TakePacket& take);

  std::size_t packet_bytes_max_ = kIpPacketMax;
  std::uint16_t last_id_ = 0;
  std::string piece_;
  std::string fragment_;
};

// Joins consecutive segments of one connection. Their checksums are not checked: the seal has proven them unchanged.
class SegmentJoiner {
 public:
  // `write` gets frames, in the order of the packets.
  explicit SegmentJoiner(TakePacket write) : write_(std::move(write)) {}
  void Add(std::string_view packet);
  void Flush();

 private:
  bool Continues(std::string_view packet) const;

  TakePacket write_;
  std::string frame_;
  std::size_t header_bytes_ = 0;  // IP and TCP
  std::size_t segment_bytes_ = 0;
};

}  // namespace hs
