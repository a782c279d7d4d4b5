#pragma once
/// Lines that somebody types: edited by libedit, completed by Tab, kept for the next time.

#include <histedit.h>

#include <optional>
#include <string>

#include "tools/shell/shell.hpp"

namespace troupe::tools::cli {

class line_editor {
 public:
  explicit line_editor(shell&);
  ~line_editor();
  line_editor(const line_editor&) = delete;
  line_editor& operator=(const line_editor&) = delete;

  /// Nothing at the end of input. An interrupted line is an empty one.
  std::optional<std::string> read();

 private:
  static line_editor& of(EditLine*);
  static char* prompt(EditLine*);
  static int get_letter(EditLine*, wchar_t*);
  static unsigned char on_tab(EditLine*, int);
  void show(const std::vector<std::string>& choices);
  void remember(const std::string& line);
  void load_history();

  shell& shell_;
  EditLine* editor_ = nullptr;
  History* history_ = nullptr;
  std::string prompt_;
  std::string file_;  ///< of the history; empty: none
};

}  // namespace troupe::tools::cli
