#include "tools/commands/data_commands.hpp"

#include <array>
#include <charconv>
#include <ctime>

#include "cluster/tree/path.hpp"
#include "tools/commands/ensemble_directory.hpp"

namespace troupe::tools {

data_commands::data_commands(CLI::App& app) : app_(app) {
  commands_.emplace_back("import", add_import(app));
  commands_.emplace_back("export", add_export(app));
  commands_.emplace_back("log", add_log(app));
  commands_.emplace_back("tree", add_tree(app));
  commands_.emplace_back("diff", add_diff(app));
  commands_.emplace_back("check", add_check(app));
  commands_.emplace_back("backup", add_backup(app));
  commands_.emplace_back("restore", add_restore(app));
  commands_.emplace_back("recover", add_recover(app));
  commands_.emplace_back("certs", add_certs(app));
  commands_.emplace_back("member", add_member(app));
  commands_.emplace_back("lead", add_lead(app));
}

std::optional<int> data_commands::run() const {
  for (const auto& [name, command] : commands_)
    if (app_.got_subcommand(name)) return command();
  return {};
}

void add_data_option(CLI::App& command, std::filesystem::path& to) {
  command.add_option("--data", to, "the data-dir of a stopped node")->type_name("DATA-DIR")->required();
}

CLI::Option* add_path_option(CLI::App& command, std::string& to, const std::string& says) {
  const auto what_is_wrong = [](const std::string& path) {
    return tree::valid_path(path) ? "" : "'" + path + "' is no path of a znode; one looks like /app/config";
  };
  return command.add_option("--path", to, says)->type_name("PATH")->check(what_is_wrong);
}

void add_server_options(CLI::App& command, server_options& to) {
  command.add_option("--server", to.servers, "a running ensemble: its client ports")->type_name("HOST:PORT,...");
  command
      .add_option("--auth", to.identities,
                  "who to be there, of scheme digest; repeatable. Or in the environment: TROUPE_AUTH")
      ->type_name("USER:PASSWORD")
      ->envname("TROUPE_AUTH")
      ->allow_extra_args(false);
  command.add_option("--tls-authorities", to.tls.authorities, "its ports speak TLS: who signs its certificates")
      ->type_name("FILE")
      ->envname("TROUPE_TLS_AUTHORITIES");
  command.add_option("--tls-certificate", to.tls.certificate, "to show there, with its key")
      ->type_name("FILE")
      ->envname("TROUPE_TLS_CERTIFICATE");
}

zxid_t parse_zxid(const std::string& text) {
  std::uint64_t zxid = 0;
  const auto* end = text.data() + text.size();
  const bool marked = text.starts_with("0x");
  const auto [at, error] = std::from_chars(text.data() + (marked ? 2 : 0), end, zxid, 16);
  if (!marked || error != std::errc() || at != end || zxid > INT64_MAX)
    throw usage_error("'" + text + "' is no zxid; one looks like 0x100000001");
  return static_cast<zxid_t>(zxid);
}

std::string utc_text(std::int64_t ms) {
  const auto seconds = static_cast<std::time_t>(ms / 1000);
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  std::array<char, 40> text{};
  const auto size = std::strftime(text.data(), text.size(), "%Y-%m-%dT%H:%M:%S", &parts);
  const auto fraction = std::to_string(1000 + ms % 1000).substr(1);
  return std::string(text.data(), size) + "." + fraction + "Z";
}

std::string counted(std::size_t n, const std::string& what) {
  return std::to_string(n) + " " + what + (n == 1 ? "" : "s");
}

}  // namespace troupe::tools
