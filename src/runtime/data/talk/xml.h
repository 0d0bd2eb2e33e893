// The little XML that S3 speaks. Expat reads it.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace hs::s3 {

std::string Escaped(std::string_view text);
std::string Tag(std::string_view name, std::string_view text);  // escaped

// An element without its attributes. A document is an element without a name.
struct Xml {
  std::string name;
  std::string text;
  std::vector<Xml> children;

  // The elements below this one that have the name, at any depth and in order.
  std::vector<const Xml*> All(std::string_view wanted) const;
  std::vector<std::string> Texts(std::string_view wanted) const;
  std::string First(std::string_view wanted) const;  // its text; empty: there is none
  bool Has(std::string_view wanted) const { return !All(wanted).empty(); }
};

// Nothing: it is not well-formed, is nested deeper than 16, or has a DTD, which could declare entities.
// Blank text is a document without elements. Control characters in an element's text are accepted, as S3 sends them.
std::optional<Xml> ParseXml(std::string_view text);

}  // namespace hs::s3
