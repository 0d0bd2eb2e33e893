#include "runtime/data/range.h"

#include <algorithm>

#include "base/text.h"

namespace hs {

std::optional<ByteRange> ReadRange(std::string_view header, std::uint64_t size) {
  const ByteRange all{0, size, false};
  constexpr std::string_view kBytes = "bytes=";
  if (!header.starts_with(kBytes)) return all;
  header.remove_prefix(kBytes.size());
  const std::size_t dash = header.find('-');
  if (dash == header.npos || header.find(',') != header.npos) return all;
  const auto first = ParseInteger<std::uint64_t>(header.substr(0, dash));
  const auto last = ParseInteger<std::uint64_t>(header.substr(dash + 1));
  if (!first && !last) return all;
  if (!first) {  // so many from the end
    const std::uint64_t count = std::min(*last, size);
    if (count == 0) return std::nullopt;
    return ByteRange{size - count, count, true};
  }
  if (*first >= size) return std::nullopt;
  const std::uint64_t end = last ? std::min(*last, size - 1) : size - 1;
  if (end < *first) return all;
  return ByteRange{*first, end - *first + 1, true};
}

std::string ContentRange(const ByteRange& range, std::uint64_t size) {
  return "bytes " + std::to_string(range.from) + "-" + std::to_string(range.from + range.size - 1) + "/" +
         std::to_string(size);
}

bool SendContent(HttpConnection& http, ObjectStore& objects, const ObjectRecord& record,
                 const ByteRange& range, HttpHeaders headers) {
  bool started = false;
  const auto start = [&] {
    if (range.part) headers.emplace_back("Content-Range", ContentRange(range, record.size));
    started = true;
    return http.StartResponse(range.part ? 206 : 200, headers, range.size);
  };
  const auto sent = objects.Send(record, range.from, range.size, [&](std::string_view bytes) {
    return (started || start()) && http.Write(bytes);
  });
  // Before the first byte an error can still be told.
  if (!sent && !started) return http.Respond(StatusOf(sent.error()), {}, sent.error().message);
  return sent && (started || start()) && http.Finish();
}

}  // namespace hs
