#include "persistence/directory/client_address.hpp"
#include "persistence/directory/small_files.hpp"

#include <map>
#include <sstream>

namespace troupe::persistence {

namespace {

constexpr auto not_listed = "none";

}  // namespace

client_address_state parse_client_address(const std::filesystem::path& name, const std::string& text) {
  std::map<std::string, std::string> values;
  std::istringstream lines(text);
  for (std::string key; std::getline(lines, key, '=');) std::getline(lines, values[key]);
  const auto address_at = [&](const std::string& key) {
    if (const auto address = parse_endpoint(values[key])) return *address;
    throw storage_error(name.string() + ": '" + key +
                        "' is not HOST:PORT; delete the file, and the node listens at its configured client-port");
  };
  client_address_state state{address_at("configured"), std::nullopt, address_at("wanted"), address_at("listening")};
  if (values.contains("listed")) state.listed = values["listed"] == not_listed ? endpoint{} : address_at("listed");
  return state;
}

void write_client_address(const std::filesystem::path& directory, const client_address_state& state) {
  std::string text = "configured=" + state.configured.text() + "\n";
  if (state.listed) text += "listed=" + (state.listed->port == 0 ? not_listed : state.listed->text()) + "\n";
  text += "wanted=" + state.wanted.text() + "\n";
  text += "listening=" + state.listening.text() + "\n";
  system_medium().replace(directory / client_address_file, text);
}

}  // namespace troupe::persistence
