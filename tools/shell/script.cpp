#include "tools/shell/script.hpp"

#include <unistd.h>

#include <array>

namespace troupe::tools::cli {

std::string command_line(std::string line, bool first) {
  if (first && line.starts_with("\xEF\xBB\xBF")) line.erase(0, 3);
  if (line.ends_with('\r')) line.pop_back();
  const auto begin = line.find_first_not_of(" \t");
  return begin == std::string::npos || line[begin] == '#' ? "" : line;
}

std::optional<std::string> script::read() {
  while (const auto line = read_any()) {
    auto command = command_line(*line, std::exchange(first_, false));
    if (!command.empty()) return command;
  }
  return {};
}

std::optional<std::string> script::read_any() {
  for (std::size_t searched = 0;;) {
    const auto end = text_.find('\n', searched);
    if (end != std::string::npos) {
      auto line = text_.substr(0, end);
      text_.erase(0, end + 1);
      return line;
    }
    if (ended_) {
      if (text_.empty()) return {};
      return std::exchange(text_, {});
    }
    searched = text_.size();
    shell_.wait_for_input();
    std::array<char, 4096> piece;
    const auto n = ::read(STDIN_FILENO, piece.data(), piece.size());
    if (n <= 0) {
      ended_ = true;
    } else {
      text_.append(piece.data(), static_cast<std::size_t>(n));
    }
  }
}

}  // namespace troupe::tools::cli
