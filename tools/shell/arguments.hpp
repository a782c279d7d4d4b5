#pragma once
/// From a line to commands, their options and arguments: by the rules of ZooKeeper's zkCli, so that its scripts mean the same.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::tools::cli {

/// What a user reads on stderr: `what()` in zkCli's words, then, if there is more to say, what to do about it.
struct command_error : std::runtime_error {
  explicit command_error(const std::string& what, std::string what_to_do = {}, int exit_code = 1)
      : std::runtime_error(what), advice(std::move(what_to_do)), code(exit_code) {}
  std::string advice;
  int code;
};

using words = std::vector<std::string>;

struct piece {
  std::string text;
  bool quoted = false;
  std::size_t begin = 0;  ///< of it in the line, with its quote
};
/// Words end at white space. One that begins with ' or " goes on to the next of it; nothing escapes a quote, and a quote within a
/// word is a character as any other.
std::vector<piece> split(std::string_view line);

/// The quote that begins a word, and that nothing in the line closes.
std::optional<char> unclosed_quote(std::string_view line);

/// Throws command_error if `split` would drop a quote, or would end a word at a closing quote that text follows: "/a"/b.
void check_quotes(std::string_view line);

/// The commands of a line. A ';' that is a word, or ends one, ends a command only if the next word names a command, since zkCli
/// knows no ';' and people's data have it.
std::vector<words> commands_of(std::string_view line, const std::function<bool(const std::string&)>& is_command);

/// Nothing if `option` is not one of `known`, a list as `arguments` takes it.
std::optional<bool> takes_value(std::string_view known, std::string_view option);

class arguments {
 public:
  /// `options`: their names, with ':' behind those that take a value: "s w v:". They may stand anywhere, and those of one letter
  /// may stand together (-sw); behind "--" there are none.
  arguments(const words& command, std::string_view options);

  std::size_t count() const { return given_.size(); }
  const std::string& operator[](std::size_t i) const { return given_[i]; }
  const words& all() const { return given_; }

  bool has(const std::string& option) const { return options_.contains(option); }
  std::string value(const std::string& option, const std::string& otherwise = {}) const;
  std::int64_t number(const std::string& option, std::int64_t otherwise,
                      std::int64_t least = std::numeric_limits<std::int64_t>::min(),
                      std::int64_t most = std::numeric_limits<std::int64_t>::max()) const;
  std::int32_t version() const;  ///< -v, or any
  /// "/a/" as the first argument is "/a": so Tab leaves it.
  void forgive_slash();
  // These two throw command_error.
  void require_at_most(std::size_t count) const;
  void require_at_most_one_of(const words& options) const;

 private:
  void set_value(const std::string& option, const std::string& value);

  words given_;  ///< without options and the command's name
  std::map<std::string, std::string> options_;
};

/// Throws command_error, which names `what`.
std::int64_t to_number(const std::string& text, const std::string& what,
                       std::int64_t least = std::numeric_limits<std::int64_t>::min(),
                       std::int64_t most = std::numeric_limits<std::int64_t>::max());

}  // namespace troupe::tools::cli
