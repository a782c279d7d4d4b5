#include "tools/commands/common/common_options.hpp"

#include "base/hex.hpp"
#include "cluster/tree/path.hpp"
#include "tools/commands/common/client_login.hpp"

namespace troupe::tools {

void add_ensemble_directory_option(CLI::App& command, std::filesystem::path& to) {
  command.add_option("--dir", to, "the directory that was given to `troupe up`")->type_name("DIR")->required();
}

void add_data_option(CLI::App& command, std::filesystem::path& to) {
  command.add_option("--data", to, "the data-dir of a stopped node")->type_name("DATA-DIR")->required();
}

void require_separate_directories(const std::vector<std::filesystem::path>& into) {
  std::vector<std::string> seen;
  for (const auto& directory : into) {
    if (directory.empty()) throw usage_error("--into is empty: name the data directory of a node");
    std::error_code failed;  // The command itself reports a directory that it cannot use.
    const std::string path = std::filesystem::weakly_canonical(std::filesystem::absolute(directory), failed) / "";
    if (failed) continue;
    for (const auto& earlier : seen)
      if (path.starts_with(earlier) || earlier.starts_with(path))
        throw usage_error("--into names " + directory.string() +
                          (path == earlier ? " twice" : ", which overlaps " + earlier) +
                          "; give each node its own data directory");
    seen.push_back(path);
  }
}

CLI::Option* add_path_option(CLI::App& command, std::string& to, const std::string& says) {
  const auto what_is_wrong = [](const std::string& path) {
    return tree::valid_path(path) ? "" : "'" + path + "' is not a znode path such as /app/config";
  };
  return command.add_option("--path", to, says)->type_name("PATH")->check(what_is_wrong);
}

client_options connection_options(const server_options& server) {
  client_options result;
  result.servers = server.servers;
  result.tls = server.tls;
  for (const auto& identity : server.identities) result.identities.push_back({"digest", identity});
  apply_jaas_login({{"java.security.auth.login.config", server.jaas.string()}}, result.sasl);
  if (!server.jaas.empty()) require_jaas_login(server.jaas.string(), result.sasl);
  return result;
}

zxid_t parse_zxid(const std::string& text) {
  const auto zxid = parse_hex(text);
  if (!zxid || *zxid < 0) throw usage_error("'" + text + "' is not a zxid such as 0x100000001");
  return *zxid;
}

std::string counted(std::size_t n, const std::string& what) {
  return std::to_string(n) + " " + what + (n == 1 ? "" : "s");
}

}  // namespace troupe::tools
