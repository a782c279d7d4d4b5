#include "tools/shell/terminal.hpp"

#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <iostream>

namespace troupe::tools::cli {

namespace {

/// Keys come one by one and unseen, as long as this lives.
class single_keys {
 public:
  single_keys() : known_(::tcgetattr(STDIN_FILENO, &before_) == 0) {
    if (!known_) return;
    termios now = before_;
    now.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
    ::tcsetattr(STDIN_FILENO, TCSADRAIN, &now);
  }
  ~single_keys() {
    if (known_) ::tcsetattr(STDIN_FILENO, TCSADRAIN, &before_);
  }
  single_keys(const single_keys&) = delete;
  single_keys& operator=(const single_keys&) = delete;

 private:
  termios before_{};
  bool known_;
};

}  // namespace

screen screen_size() {
  winsize size{};
  screen result;
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0) return result;
  if (size.ws_row > 1) result.rows = size.ws_row;
  if (size.ws_col > 1) result.columns = size.ws_col;
  return result;
}

char ask_for_key(const std::string& question, const std::function<void()>& wait) {
  const single_keys mode;
  std::cout << question << std::flush;
  wait();
  char key = 0;
  if (::read(STDIN_FILENO, &key, 1) != 1) key = 0;
  std::cout << "\r" << std::string(question.size(), ' ') << "\r" << std::flush;
  return key;
}

std::size_t rows_of(const std::string& line, std::size_t columns) {
  const auto letters = std::count_if(line.begin(), line.end(), [](unsigned char c) { return (c & 0xC0) != 0x80; });
  return std::max<std::size_t>(1, (static_cast<std::size_t>(letters) + columns - 1) / columns);
}

std::string first_letters(std::string_view line, std::size_t most) {
  const auto one_too_many = [&](unsigned char c) { return (c & 0xC0) != 0x80 && most-- == 0; };
  return {line.begin(), std::find_if(line.begin(), line.end(), one_too_many)};
}

}  // namespace troupe::tools::cli
