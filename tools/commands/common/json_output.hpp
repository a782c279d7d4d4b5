#pragma once
/// The option --json of the commands that list something.

#include <CLI/CLI.hpp>
#include <iostream>
#include <nlohmann/json.hpp>

#include "base/printable.hpp"

namespace troupe::tools {

using json_value = nlohmann::ordered_json;

inline void add_json_flag(CLI::App& command, bool& to) {
  command.add_flag("--json", to, "prints one JSON object, for scripts");
}

/// Prints one line. Clients choose some of the strings, so control characters and invalid UTF-8 do not reach the terminal.
inline void print_json(const json_value& value) {
  std::cout << printable_json(value.dump(-1, ' ', false, json_value::error_handler_t::replace)) << "\n";
}

}  // namespace troupe::tools
