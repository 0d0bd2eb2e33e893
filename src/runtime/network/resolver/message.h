// Questions about names and their answers, as RFC 1035 has them on the wire. Pure; never reads beyond what it
// is given.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace hs::dns {

inline constexpr std::uint16_t kTypeA = 1;
inline constexpr std::uint16_t kTypeAaaa = 28;

struct Question {
  std::uint16_t id = 0;
  std::string name;  // in lower case, without a dot at its end
  std::uint16_t type = 0;
  std::size_t end = 0;  // where the question ends in the message
};

// None: it is not a message with exactly one question of the Internet.
std::optional<Question> ReadQuestion(std::string_view message);

// Addresses are IPv4 in host byte order. A question that is not for them gets an empty answer: the name
// exists.
std::string Answer(std::string_view message, const Question& question,
                   const std::vector<std::uint32_t>& addresses);

// "Try again": no server answered.
std::string Failure(std::string_view message, const Question& question);
std::string NoSuchName(std::string_view message, const Question& question);

// The same question, with its flags and EDNS record, about another name and type. None: that is no valid name.
std::optional<std::string> Reworded(std::string_view message, const Question& question, std::string_view name,
                                    std::uint16_t type);

enum class Verdict {
  kUnrelated,      // no reply to this question
  kUnusable,       // a refusal, a referral or less than a header; also when no server replied
  kServerFailure,  // SERVFAIL
  kNoSuchName,
  kNoData,  // the name exists, without records of that type
  kFound,   // or anything else that only the client can act on: a truncated reply, FORMERR
};
Verdict Judge(std::string_view message, std::string_view reply);

// Answers `message` with the records of `reply`, which is about another name, behind a CNAME that leads to that name.
// None: `reply` is malformed or reports an error.
std::optional<std::string> AnswerByAlias(std::string_view message, const Question& question,
                                         std::string_view reply);

// `reply`, or as many of its answers as fit the client's datagram, marked as truncated.
std::string FitDatagram(std::string_view message, const Question& question, std::string reply);

}  // namespace hs::dns
