#include "server/config/deployed_history.hpp"

#include <iterator>
#include <sstream>
#include <stdexcept>

#include "base/secret_file.hpp"
#include "persistence/directory/directory_state.hpp"

namespace troupe {

doors::deployed_history read_deployed_history(const std::filesystem::path& folder) try {
  const auto words_of = [&](const char* name) {
    return std::istringstream(std::filesystem::exists(folder / name) ? read_text_file(folder / name) : "");
  };
  auto entries = words_of(history_file_name);
  doors::deployed_history history;
  history.entries.assign(std::istream_iterator<std::string>(entries), std::istream_iterator<std::string>());
  auto lines = words_of(withdrawal_file_name);
  for (std::string field, entry; lines >> field >> entry;) {
    if (field == "ended") history.ended = entry;
    if (field == "undone") history.undone = entry;
  }
  return history;
} catch (const std::runtime_error&) {
  return {.is_unreadable = true};
}

doors::deployed_history deployed_history_of(const node_config& config) {
  if (config.origin.file.filename() != "node.conf") return {};
  auto history = read_deployed_history(config.directory);
  if (history.entries.empty() && !history.is_unreadable) return {};
  return persistence::read_directory(config.data_dir).mark->drill ? doors::deployed_history{} : history;
}

std::string withdrawal_file_text(const doors::deployed_history& history) {
  std::string text;
  if (!history.ended.empty()) text += "ended " + history.ended + "\n";
  if (!history.undone.empty()) text += "undone " + history.undone + "\n";
  return text;
}

}  // namespace troupe
