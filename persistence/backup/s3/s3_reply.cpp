#include "persistence/backup/s3/s3_reply.hpp"

#include <expat.h>

#include <cctype>
#include <ctime>
#include <memory>
#include <new>

#include "base/nesting.hpp"
#include "base/printable.hpp"

namespace troupe::backup {

s3_reply::s3_reply(std::string_view xml) {
  struct parse_state {
    s3_reply& reply;
    std::vector<std::string> open;  ///< the path of each open element; that of the root is empty
    std::string text;
    XML_Parser parser = nullptr;
  } state{*this, {}, {}};
  const std::unique_ptr<XML_ParserStruct, decltype(&XML_ParserFree)> parser(XML_ParserCreate(nullptr), &XML_ParserFree);
  if (!parser) throw std::bad_alloc();
  state.parser = parser.get();
  // No service declares entities, by which a short reply could expand to a long one.
  XML_SetStartDoctypeDeclHandler(parser.get(), [](void* data, const XML_Char*, const XML_Char*, const XML_Char*, int) {
    XML_StopParser(static_cast<parse_state*>(data)->parser, XML_FALSE);
  });
  XML_SetUserData(parser.get(), &state);
  XML_SetStartElementHandler(parser.get(), [](void* data, const XML_Char* name, const XML_Char**) {
    constexpr std::size_t max_path_bytes = 256;
    constexpr std::size_t max_elements = 200'000;
    auto& at = *static_cast<parse_state*>(data);
    if (at.open.empty()) at.reply.root_ = name;
    std::string path;
    if (at.open.size() == 1) path = name;
    if (at.open.size() > 1) path = at.open.back() + "/" + name;
    if (at.open.size() >= std::size_t{max_nesting} || path.size() > max_path_bytes ||
        at.reply.elements_.size() >= max_elements)
      XML_StopParser(at.parser, XML_FALSE);
    at.open.push_back(std::move(path));
    at.text.clear();
  });
  XML_SetCharacterDataHandler(parser.get(), [](void* data, const XML_Char* text, int length) {
    static_cast<parse_state*>(data)->text.append(text, static_cast<std::size_t>(length));
  });
  XML_SetEndElementHandler(parser.get(), [](void* data, const XML_Char*) {
    auto& at = *static_cast<parse_state*>(data);
    at.reply.elements_.emplace_back(std::move(at.open.back()), std::exchange(at.text, {}));
    at.open.pop_back();
  });
  // S3 sends blanks to keep the connection alive while it assembles a multipart upload.
  xml.remove_prefix(std::min(xml.find_first_not_of(" \r\n"), xml.size()));
  if (XML_Parse(parser.get(), xml.data(), static_cast<int>(xml.size()), XML_TRUE) == XML_STATUS_OK) return;
  root_.clear();
  elements_.clear();
}

std::vector<std::string> s3_reply::all(std::string_view path) const {
  std::vector<std::string> texts;
  for (const auto& [where, text] : elements_)
    if (where == path) texts.push_back(text);
  return texts;
}

std::string s3_reply::first(std::string_view path) const {
  for (const auto& [where, text] : elements_)
    if (where == path) return text;
  return {};
}

std::vector<s3_reply> s3_reply::children(const std::string& name) const {
  const auto inside = name + "/";
  std::vector<s3_reply> found;
  s3_reply next;
  // An element is recorded at its end, after the elements inside it.
  for (const auto& [where, text] : elements_) {
    if (where.starts_with(inside)) next.elements_.emplace_back(where.substr(inside.size()), text);
    if (where != name) continue;
    next.root_ = name;
    found.push_back(std::exchange(next, s3_reply()));
  }
  return found;
}

std::string s3_reply::error_text(long status) const {
  constexpr std::size_t longest = 500;
  auto text = "HTTP " + std::to_string(status);
  if (!error_code().empty()) text += " " + error_code() + ": " + first("Message") + first("Error/Message");
  return printable(text.substr(0, longest));
}

std::optional<std::int64_t> parse_s3_time(const std::string& text) {
  std::tm fields{};
  const char* rest = ::strptime(text.c_str(), "%Y-%m-%dT%H:%M:%S", &fields);
  if (rest == nullptr) return std::nullopt;
  auto time_ms = std::int64_t{::timegm(&fields)} * 1000;
  if (*rest == '.')
    for (int weight = 100; std::isdigit(static_cast<unsigned char>(*++rest)) != 0; weight /= 10)
      time_ms += (*rest - '0') * weight;
  std::tm zone{};
  rest = ::strptime(rest, "%z", &zone);
  if (rest == nullptr || *rest != '\0') return std::nullopt;
  return time_ms - zone.tm_gmtoff * 1000;
}

}  // namespace troupe::backup
