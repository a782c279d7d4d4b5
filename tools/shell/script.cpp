#include "tools/shell/script.hpp"

#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <format>
#include <utility>

#include "base/plain_text.hpp"
#include "tools/shell/arguments.hpp"
#include "tools/shell/files.hpp"

namespace troupe::tools::cli {

bool is_blank_or_comment(std::string_view line) {
  const auto begin = line.find_first_not_of(" \t");
  return begin == std::string_view::npos || line[begin] == '#';
}

std::optional<std::string> command_lines::add(std::string_view line) {
  ++line_number_;
  if (command_.size() + line.size() > max_input_bytes)
    throw command_error(
        "line " + std::to_string(open_quote_ ? first_line_number_ : line_number_) + ": the command is longer than " +
        std::to_string(max_input_mib) +
        " MiB, so the script has stopped before that line. Write one command per line, and close its quotes");
  if (line_number_ == 1) {
    if (const auto refusal = zero_byte_refusal(line)) throw command_error("the script " + *refusal);
    line = without_byte_order_mark(line);
  }
  if (!open_quote_) {
    if (is_blank_or_comment(line)) return {};
    first_line_number_ = line_number_;
    open_quote_ = unclosed_quote(line);
    command_ = line;
  } else {
    open_quote_ = unclosed_quote(*open_quote_ + std::string(line));
    command_ += '\n';
    command_ += line;
  }
  if (open_quote_) return {};
  return std::exchange(command_, {});
}

void command_lines::finish() const {
  if (!open_quote_) return;
  throw command_error("line " + std::to_string(first_line_number_) + ": the quote " + *open_quote_ +
                      " is never closed, so the script has stopped before that line. Close the quote, or put the data "
                      "into the other kind of quotes");
}

std::optional<std::string> script::read() {
  while (const auto line = read_any())
    if (auto command = commands_.add(*line)) return command;
  commands_.finish();
  return {};
}

std::optional<std::string> script::read_any() {
  for (std::size_t searched = 0;;) {
    if (!text_.empty() && std::exchange(follows_cr_, false) && text_.front() == '\n') text_.erase(0, 1);
    const auto end = text_.find_first_of("\r\n", searched);
    if (end != std::string::npos) {
      follows_cr_ = text_[end] == '\r';
      auto line = text_.substr(0, end);
      text_.erase(0, end + 1);
      return line;
    }
    if (ended_ || text_.size() > max_input_bytes) {
      if (text_.empty()) return {};
      return std::exchange(text_, {});
    }
    searched = text_.size();
    shell_.wait_for_input();
    std::array<char, 4096> piece;
    const auto n = ::read(STDIN_FILENO, piece.data(), piece.size());
    if (n < 0 && errno != EINTR && errno != EAGAIN)
      throw command_error(std::format("cannot read the script from standard input: {}", std::strerror(errno)));
    ended_ = n == 0;
    if (n > 0) text_.append(piece.data(), static_cast<std::size_t>(n));
  }
}

}  // namespace troupe::tools::cli
