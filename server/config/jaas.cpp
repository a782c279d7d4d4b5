#include "server/config/jaas.hpp"

#include <algorithm>
#include <format>
#include <set>
#include <stdexcept>
#include <utility>

#include "base/java_properties.hpp"
#include "base/plain_text.hpp"
#include "base/text.hpp"
#include "server/config/configuration_source.hpp"

namespace troupe {
namespace {

struct jaas_token {
  enum class kind { word, string, sign, end };
  kind is = kind::end;
  std::string text;
  int line = 0;
};

/// No message has a word of the file, because any word may be a misplaced password.
[[noreturn]] void refuse_jaas(const std::string& file, int line, std::string_view cause) {
  throw std::runtime_error(std::format("{}:{}: {}", file, line, cause));
}

/// Splits as the StreamTokenizer of Java's ConfigFile does. It also refuses what Java reads in silence as something else than it seems.
class jaas_scanner {
 public:
  jaas_scanner(std::string_view text, const std::string& file) : text_(text), file_(file) {}

  jaas_token next() {
    using enum jaas_token::kind;
    skip_comments();
    line_ += static_cast<int>(std::ranges::count(text_.substr(counted_, at_ - counted_), '\n'));
    counted_ = at_;
    if (at_ == text_.size()) return {end, "", line_};
    const char first = text_[at_];
    if (std::string_view("{}=;").contains(first)) return {sign, std::string(1, text_[at_++]), line_};
    if (first == '#') refuse("# does not begin a comment in a JAAS file: write // instead");
    jaas_token token{first == '"' ? string : word, first == '"' ? read_string() : read_word(), line_};
    if (!is_utf8(token.text)) refuse("has letters that are not UTF-8: save the file as UTF-8");
    return token;
  }

 private:
  [[noreturn]] void refuse(std::string_view cause) const { refuse_jaas(file_, line_, cause); }

  /// A single slash begins a comment too. One directly after a word or '=' is left for read_word() to refuse.
  void skip_comments() {
    while (at_ < text_.size()) {
      const auto rest = text_.substr(at_);
      if (rest.starts_with("/*")) {
        const auto end = rest.find("*/", 2);
        if (end == std::string_view::npos)
          refuse_jaas(file_, 1 + static_cast<int>(std::ranges::count(text_.substr(0, at_), '\n')),
                      "the comment that begins here lacks its closing */");
        at_ += end + 2;
      } else if (rest.starts_with('/') && (at_ == 0 || text_[at_ - 1] != '=')) {
        at_ += std::min(rest.find('\n'), rest.size());
      } else if (static_cast<unsigned char>(rest.front()) <= ' ') {
        ++at_;
      } else {
        return;
      }
    }
  }

  static bool is_letter(unsigned char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '$' || c == '_' || c == '*' || c >= 0x80;
  }

  std::string read_word() {
    const auto begin = at_;
    const auto continues_word = [](char c) { return is_letter(c) || (c >= '0' && c <= '9') || c == '.' || c == '-'; };
    while (at_ < text_.size() && (at_ == begin ? is_letter(text_[at_]) : continues_word(text_[at_]))) ++at_;
    std::string word(text_.substr(begin, at_ - begin));
    // Java would take a no-break space for a part of a name, and would cut the password abc/def to abc.
    if (word.contains("\xc2\xa0")) refuse("has a no-break space: replace it with a plain one");
    if (word.empty() || text_.substr(at_).starts_with('/'))
      refuse("a name or value needs double quotes unless it begins with a letter and has only letters, digits and ._-");
    return word;
  }

  std::string read_string() {
    std::string value;
    for (++at_; at_ < text_.size() && text_[at_] != '\n';) {
      const char letter = text_[at_++];
      if (letter == '"') return value;
      value += letter == '\\' && at_ < text_.size() ? read_escape() : std::string(1, letter);
    }
    refuse("the string that begins here lacks its closing quote");
  }

  bool at_octal_digit() const { return at_ < text_.size() && text_[at_] >= '0' && text_[at_] <= '7'; }

  std::string read_escape() {
    if (at_octal_digit()) {
      int code = 0;
      for (int left = text_[at_] <= '3' ? 3 : 2; left > 0 && at_octal_digit(); --left)
        code = code * 8 + (text_[at_++] - '0');
      return latin1_to_utf8(std::string(1, static_cast<char>(code)));
    }
    constexpr std::string_view letters = "abfnrtv";
    constexpr std::string_view controls = "\a\b\f\n\r\t\v";
    const char letter = text_[at_++];
    const auto index = letters.find(letter);
    return {index == std::string_view::npos ? letter : controls[index]};
  }

  std::string_view text_;
  const std::string& file_;
  std::size_t at_ = 0;
  int line_ = 1;  ///< of the place `counted_`, where the last token begins
  std::size_t counted_ = 0;
};

std::string expand_properties(const std::string& value, const system_properties& defined, system_properties& used,
                              const std::string& place) {
  std::string result;
  for (std::size_t at = 0;;) {
    const auto begin = value.find("${", at);
    const bool is_literal = begin != std::string::npos && value.compare(begin, 3, "${{") == 0;
    const auto end = value.find(is_literal ? "}}" : "}", begin);
    if (end == std::string::npos) return result + value.substr(at);
    result += value.substr(at, (is_literal ? end + 1 : begin) - at);
    at = end + 1;
    if (is_literal) continue;
    const auto name = value.substr(begin + 2, end - begin - 2);
    const auto found = defined.find(name);
    if (found != defined.end()) {
      used.insert(*found);
      result += found->second;
    } else if (name == "/") {
      result += name;
    } else {
      throw std::runtime_error(place + " refers to the undefined property ${" + name + "}: define it with -D" + name +
                               "=VALUE beside --zoo-cfg, or in 'jaas-properties'");
    }
  }
}

/// The grammar of Java's ConfigFile: NAME { CLASS FLAG KEY=VALUE ... ; ... }; for each section.
class jaas_parser {
 public:
  jaas_parser(std::string_view text, const std::string& file, const system_properties& properties)
      : scanner_(text, file), file_(file), properties_(properties), next_(scanner_.next()) {}

  jaas_section read(std::string_view wanted) {
    jaas_section result;
    std::set<std::string> names;
    while (next_.is != jaas_token::kind::end) {
      const auto name = take_text("the name of a section, as in Server { ... };");
      take_sign("{", "{ after the name of the section");
      if (!names.insert(name.text).second)
        refuse_jaas(file_, name.line, "an earlier section has the same name: merge the two sections");
      while (!is_at_sign("}")) read_module(name.text == wanted ? &result : nullptr);
      take_sign("}", "}");
      take_sign(";", "; after the } of the section");
    }
    return result;
  }

 private:
  bool is_at_sign(std::string_view sign) const { return next_.is == jaas_token::kind::sign && next_.text == sign; }

  /// What is missing is named at the line of the token before it.
  [[noreturn]] void refuse_missing(std::string_view expected) const {
    refuse_jaas(file_, last_line_ == 0 ? next_.line : last_line_, std::format("expected {}", expected));
  }

  jaas_token take() {
    last_line_ = next_.line;
    return std::exchange(next_, scanner_.next());
  }

  jaas_token take_text(std::string_view expected) {
    if (next_.is != jaas_token::kind::word && next_.is != jaas_token::kind::string) refuse_missing(expected);
    return take();
  }

  void take_sign(std::string_view sign, std::string_view expected) {
    if (!is_at_sign(sign)) refuse_missing(expected);
    take();
  }

  /// `to` is null in the other sections, whose values may refer to properties that only their programs have.
  void read_module(jaas_section* to) {
    constexpr std::string_view expected_flag =
        "a login module and its flag, as in org.apache.zookeeper.server.auth.DigestLoginModule required. "
        "A ; ends the options of a module, and a comment begins with //";
    const auto module = take_text("a login module, or }; at the end of the section");
    const auto flag = lower_case(take_text(expected_flag).text);
    if (flag != "required" && flag != "requisite" && flag != "sufficient" && flag != "optional")
      refuse_missing(expected_flag);
    if (to != nullptr && module.text.ends_with(".Krb5LoginModule")) to->uses_kerberos = true;
    while (!is_at_sign(";")) {
      const auto key = take_text("another option, or ; after the last option");
      take_sign("=", R"(an option as in NAME="VALUE", with double quotes around a value that has blanks)");
      const auto value = take_text(R"(a value after =, as in NAME="VALUE")");
      if (is_at_sign("=")) refuse_jaas(file_, key.line, R"(expected a value after =, as in NAME="VALUE")");
      if (to != nullptr) set_option(*to, key.text, value);
    }
    take();
  }

  void set_option(jaas_section& to, const std::string& key, const jaas_token& value) const {
    auto expanded = expand_properties(value.text, properties_, to.used_properties, file_ + ": " + key);
    if (expanded.empty() && !value.text.empty())
      refuse_jaas(file_, value.line, "the property in this value is empty: give the property a value");
    to.options[key] = std::move(expanded);
  }

  jaas_scanner scanner_;
  const std::string& file_;
  const system_properties& properties_;
  jaas_token next_;
  int last_line_ = 0;
};

}  // namespace

std::string jaas_section::option(std::string_view name) const {
  const auto found = options.find(name);
  return found == options.end() ? "" : found->second;
}

tree::sasl_users jaas_section::users() const {
  constexpr std::string_view prefix = "user_";
  tree::sasl_users result;
  for (const auto& [name, password] : options)
    if (name.starts_with(prefix) && name != prefix) result[name.substr(prefix.size())] = password;
  return result;
}

jaas_section parse_jaas(std::string_view text, const std::string& file, std::string_view section,
                        const system_properties& properties) {
  return jaas_parser(text, file, properties).read(section);
}

jaas_section read_jaas(const std::filesystem::path& file, std::string_view section,
                       const system_properties& properties) {
  const auto source = read_configuration_file(file);
  if (!source.error.empty()) throw std::runtime_error(source.error);
  return parse_jaas(plain_text(source.text), file.string(), section, properties);
}

}  // namespace troupe
