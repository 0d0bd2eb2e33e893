#include "runtime/data/talk/xml.h"

#include <expat.h>

#include <climits>
#include <memory>

#include "base/text.h"

namespace hs::s3 {
namespace {

constexpr std::size_t kXmlDepthMax = 16;
constexpr std::size_t kXmlElementsMax = 200'000;  // an upload has at most 10,000 parts, and a list 1,000 rows

struct XmlReader {
  XML_Parser parser;
  std::vector<Xml> open;  // the document, and the elements that have not ended
  std::size_t elements = 0;

  static XmlReader& Of(void* data) { return *static_cast<XmlReader*>(data); }
  static void Start(void* data, const char* name, const char**) {
    XmlReader& reader = Of(data);
    if (reader.open.size() > kXmlDepthMax || ++reader.elements > kXmlElementsMax)
      XML_StopParser(reader.parser, XML_FALSE);
    reader.open.push_back({name});
  }
  static void End(void* data, const char*) {
    std::vector<Xml>& open = Of(data).open;
    open[open.size() - 2].children.push_back(std::move(open.back()));
    open.pop_back();
  }
  static void Text(void* data, const char* text, int size) {
    Of(data).open.back().text.append(text, static_cast<std::size_t>(size));
  }
  static void Doctype(void* data, const char*, const char*, const char*, int) {
    XML_StopParser(Of(data).parser, XML_FALSE);
  }
};

std::optional<Xml> ParseWellFormed(std::string_view text) {
  const std::unique_ptr<XML_ParserStruct, decltype(&XML_ParserFree)> parser(XML_ParserCreate(nullptr),
                                                                            XML_ParserFree);
  if (!parser || text.size() > INT_MAX) return std::nullopt;
  XmlReader reader{parser.get(), std::vector<Xml>(1)};
  XML_SetUserData(parser.get(), &reader);
  XML_SetElementHandler(parser.get(), XmlReader::Start, XmlReader::End);
  XML_SetCharacterDataHandler(parser.get(), XmlReader::Text);
  XML_SetStartDoctypeDeclHandler(parser.get(), XmlReader::Doctype);
  if (XML_Parse(parser.get(), text.data(), static_cast<int>(text.size()), XML_TRUE) != XML_STATUS_OK)
    return std::nullopt;
  return std::move(reader.open.front());
}

// Keys may hold control characters, which XML 1.0 forbids. They pass Expat as the 32 noncharacters from U+FDD0.
constexpr std::string_view kStandInStart = "\xef\xb7";
constexpr unsigned kStandInFirst = 0x90;

std::string HideControls(std::string_view text, std::size_t& count) {
  std::string out;
  while (!text.empty()) {
    unsigned code = static_cast<unsigned char>(text.front());
    std::size_t length = 1;
    if (const std::size_t end = text.substr(0, 12).find(';'); text.starts_with("&#") && end != text.npos) {
      const std::size_t digits = text[2] == 'x' ? 3 : 2;
      if (ReadInteger(text.substr(digits, end - digits), code, digits == 3 ? 16 : 10)) length = end + 1;
    }
    if (code < ' ' && !kWhitespace.contains(static_cast<char>(code))) {
      out.append(kStandInStart).push_back(static_cast<char>(kStandInFirst + code));
      ++count;
    } else {
      out += text.substr(0, length);
    }
    text.remove_prefix(length);
  }
  return out;
}

// Returns how many there were.
std::size_t RestoreControls(Xml& element) {
  std::size_t count = 0;
  std::string& text = element.text;
  std::string restored;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const bool starts = std::string_view(text).substr(at).starts_with(kStandInStart);
    const unsigned code = starts ? static_cast<unsigned char>(text[at + 2]) - kStandInFirst : ' ';
    if (code < ' ') {
      restored += static_cast<char>(code);
      at += 2;
      ++count;
    } else {
      restored += text[at];
    }
  }
  text = std::move(restored);
  for (Xml& child : element.children) count += RestoreControls(child);
  return count;
}

}  // namespace

std::string Escaped(std::string_view text) {
  constexpr std::string_view kSpecial = "&<>\"'";
  constexpr std::string_view kEntities[] = {"&amp;", "&lt;", "&gt;", "&quot;", "&apos;"};
  std::string out;
  for (const char& c : text)
    out += kSpecial.contains(c) ? kEntities[kSpecial.find(c)] : std::string_view(&c, 1);
  return out;
}

std::string Tag(std::string_view name, std::string_view text) {
  return "<" + std::string(name) + ">" + Escaped(text) + "</" + std::string(name) + ">";
}

std::vector<const Xml*> Xml::All(std::string_view wanted) const {
  std::vector<const Xml*> found;
  for (const Xml& child : children) {
    if (child.name == wanted) found.push_back(&child);
    for (const Xml* below : child.All(wanted)) found.push_back(below);
  }
  return found;
}

std::vector<std::string> Xml::Texts(std::string_view wanted) const {
  std::vector<std::string> texts;
  for (const Xml* element : All(wanted)) texts.push_back(element->text);
  return texts;
}

std::string Xml::First(std::string_view wanted) const {
  const auto found = All(wanted);
  return found.empty() ? "" : found.front()->text;
}

std::optional<Xml> ParseXml(std::string_view text) {
  text = Trim(text);  // a store may send blanks while it joins the parts of an upload
  if (text.empty()) return Xml{};
  if (std::optional<Xml> document = ParseWellFormed(text)) return document;
  std::size_t hidden = 0;
  std::optional<Xml> document = ParseWellFormed(HideControls(text, hidden));
  if (!document || RestoreControls(*document) != hidden) return std::nullopt;
  return document;
}

}  // namespace hs::s3
