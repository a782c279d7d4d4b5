#include "persistence/directory/client_address.hpp"

#include <fcntl.h>

#include <map>
#include <sstream>

#include "persistence/store/log_store.hpp"
#include "persistence/store/new_file.hpp"

namespace troupe::persistence {

namespace {

constexpr auto client_address_file = "client-address";
constexpr std::size_t max_client_address_bytes = 4096;
constexpr auto not_listed = "none";

}  // namespace

std::optional<client_address_state> read_client_address(const std::filesystem::path& directory) {
  const auto name = directory / client_address_file;
  const auto fd = open_file(name, O_RDONLY, true);
  if (!fd) return std::nullopt;
  std::map<std::string, std::string> values;
  std::istringstream lines(read_at(fd, name, max_client_address_bytes, 0));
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
  new_file file(directory / client_address_file);
  file.write(text);
  file.finish();
}

}  // namespace troupe::persistence
