#include "tools/shell/line_editor.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <cwchar>
#include <filesystem>
#include <fstream>
#include <iostream>

#include "tools/shell/completion.hpp"
#include "tools/shell/interruption.hpp"
#include "tools/shell/paths.hpp"
#include "tools/shell/terminal.hpp"

namespace troupe::tools::cli {

namespace {

constexpr int most_lines_of_history = 1'000;

/// $XDG_STATE_HOME/troupe/history, as the XDG base directories have it.
std::string history_file() {
  const char* state = std::getenv("XDG_STATE_HOME");
  const char* home = std::getenv("HOME");
  if (state != nullptr && *state == '/') return std::string(state) + "/troupe/history";
  return home != nullptr && *home == '/' ? std::string(home) + "/.local/state/troupe/history" : "";
}

}  // namespace

line_editor::line_editor(shell& in) : shell_(in), file_(history_file()) {
  editor_ = ::el_init("troupe", stdin, stdout, stderr);
  history_ = ::history_init();
  HistEvent event;
  ::history(history_, &event, H_SETSIZE, most_lines_of_history);
  ::history(history_, &event, H_SETUNIQUE, 1);
  ::el_set(editor_, EL_CLIENTDATA, this);
  ::el_set(editor_, EL_PROMPT, prompt);
  ::el_set(editor_, EL_EDITOR, "emacs");
  ::el_set(editor_, EL_HIST, ::history, history_);
  ::el_set(editor_, EL_GETCFN, get_letter);
  ::el_set(editor_, EL_ADDFN, "troupe-complete", "Completes commands and paths", on_tab);
  ::el_set(editor_, EL_BIND, "^I", "troupe-complete", nullptr);
  ::el_set(editor_, EL_BIND, "^R", "em-inc-search-prev", nullptr);
  // Ctrl and Alt with the arrows, as terminals send them: libedit would take their ends for letters.
  for (const char* keys : {"\\e[1;5D", "\\e[1;3D"}) ::el_set(editor_, EL_BIND, keys, "ed-prev-word", nullptr);
  for (const char* keys : {"\\e[1;5C", "\\e[1;3C"}) ::el_set(editor_, EL_BIND, keys, "em-next-word", nullptr);
  ::el_source(editor_, nullptr);  // the user's ~/.editrc
  load_history();
}

line_editor::~line_editor() {
  ::history_end(history_);
  ::el_end(editor_);
}

line_editor& line_editor::of(EditLine* editor) {
  void* self = nullptr;
  ::el_get(editor, EL_CLIENTDATA, &self);
  return *static_cast<line_editor*>(self);
}

char* line_editor::prompt(EditLine* editor) { return of(editor).prompt_.data(); }

/// Between keys, events are told and the session is kept alive.
int line_editor::get_letter(EditLine* editor, wchar_t* letter) {
  auto& self = of(editor);
  std::mbstate_t state{};
  for (;;) {
    self.shell_.wait_for_input();
    if (was_interrupted()) return -1;
    char byte = 0;
    if (::read(STDIN_FILENO, &byte, 1) != 1) return 0;
    const auto length = std::mbrtowc(letter, &byte, 1, &state);
    if (length == static_cast<std::size_t>(-2)) continue;  // of several bytes
    if (length == static_cast<std::size_t>(-1)) *letter = L'?';
    return 1;
  }
}

std::optional<std::string> line_editor::read() {
  auto& session = shell_.current_session();
  prompt_ = "[zk: " + session.servers() + "(" + session.state() + ") " + std::to_string(shell_.typed.size()) + "] ";
  forget_interruption();
  shell_.after_telling = [this] { ::el_set(editor_, EL_REFRESH); };
  ::el_resize(editor_);
  int length = 0;
  const char* line = ::el_gets(editor_, &length);
  shell_.after_telling = nullptr;
  if (was_interrupted()) {
    forget_interruption();
    std::cout << std::endl;
    return "";
  }
  if (line == nullptr || length <= 0) {
    std::cout << std::endl;
    return {};
  }
  std::string text(line, static_cast<std::size_t>(length));
  while (text.ends_with('\n') || text.ends_with('\r')) text.pop_back();
  text = with_quote_closed(text);
  remember(text);
  return text;
}

unsigned char line_editor::on_tab(EditLine* editor, int) {
  auto& self = of(editor);
  const auto* now = ::el_line(editor);
  const std::string line(now->buffer, now->cursor);
  const auto found = complete(line, [&](const std::string& path) {
    try {
      return self.shell_.nodes().list(path).names;
    } catch (const std::exception&) {
      return std::vector<std::string>{};
    }
  });
  if (found.choices.empty()) return CC_ERROR;
  const auto word = line.substr(found.begin);
  if (found.common != word) {
    ::el_deletestr(editor, static_cast<int>(std::count_if(word.begin(), word.end(),
                                                          [](unsigned char c) { return (c & 0xC0) != 0x80; })));
    ::el_insertstr(editor, found.common.c_str());
    return CC_REFRESH;
  }
  self.show(found.choices);
  return CC_REDISPLAY;
}

/// In columns; of more than a screen holds, the first.
void line_editor::show(const std::vector<std::string>& choices) {
  const auto screen = screen_size();
  std::size_t width = 0;
  std::vector<std::string> names;
  for (const auto& choice : choices) {
    names.push_back(choice.starts_with('/') ? name_of(choice) : choice);
    width = std::max(width, names.back().size() + 2);
  }
  const auto columns = std::max<std::size_t>(1, screen.columns / width);
  const auto shown = std::min(names.size(), columns * std::max<std::size_t>(1, screen.rows - 3));
  std::cout << '\n';
  for (std::size_t i = 0; i < shown; ++i) {
    const bool last = (i + 1) % columns == 0 || i + 1 == shown;
    std::cout << names[i] << (last ? "\n" : std::string(width - names[i].size(), ' '));
  }
  if (shown < names.size()) std::cout << "and " << names.size() - shown << " more\n";
  std::cout << std::flush;
}

/// Lines with passwords are not, nor those that begin with a blank.
void line_editor::remember(const std::string& line) {
  const auto first = line.find_first_not_of(" \t");
  if (first == std::string::npos) return;
  HistEvent event;
  ::history(history_, &event, H_ENTER, line.c_str());
  if (first != 0 || line.find("addauth") != std::string::npos || file_.empty()) return;
  std::error_code failed;
  std::filesystem::create_directories(std::filesystem::path(file_).parent_path(), failed);
  const int fd = ::open(file_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  if (fd < 0) return;
  const auto text = line + "\n";
  if (::write(fd, text.data(), text.size()) < 0) file_.clear();
  ::close(fd);
}

void line_editor::load_history() {
  std::ifstream in(file_);
  std::vector<std::string> lines;
  for (std::string line; std::getline(in, line);) lines.push_back(line);
  HistEvent event;
  const std::size_t most = most_lines_of_history;
  const auto old = lines.size() > most ? lines.size() - most : 0;
  for (std::size_t i = old; i < lines.size(); ++i) ::history(history_, &event, H_ENTER, lines[i].c_str());
  if (old <= most) return;
  std::ofstream out(file_, std::ios::trunc);  // it has grown to more than twice of that
  for (std::size_t i = old; i < lines.size(); ++i) out << lines[i] << '\n';
}

}  // namespace troupe::tools::cli
