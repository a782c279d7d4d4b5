#pragma once
/// The terminal of who types: its size, and keys without Enter.

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

namespace troupe::tools::cli {

struct screen {
  std::size_t rows = 24, columns = 80;
};
screen screen_size();

/// Shows `question` and waits for a key; it is gone again afterwards. `wait` returns when standard input can be read; it may throw.
/// 0: the input has ended.
char ask_for_key(const std::string& question, const std::function<void()>& wait);

/// How many rows a line takes; letters that take more or less than one column are counted as one.
std::size_t rows_of(const std::string& line, std::size_t columns);

/// Of UTF-8.
std::string first_letters(std::string_view line, std::size_t most);

}  // namespace troupe::tools::cli
