#include "tools/commands/data/zookeeper_directories.hpp"

#include "tools/commands/commands.hpp"

namespace troupe::tools {

std::vector<zookeeper::server_files> zookeeper_directories::servers() const {
  if (!logs.empty() && logs.size() != data.size())
    throw usage_error("there are " + std::to_string(data.size()) + " data directories and " +
                      std::to_string(logs.size()) +
                      " of --zookeeper-log: give one for each server, in the same order, or none");
  std::vector<zookeeper::server_files> out;
  out.reserve(data.size());
  for (std::size_t i = 0; i < data.size(); ++i)
    out.push_back({data[i], logs.empty() ? std::filesystem::path() : logs[i], without_log, accepts_gaps});
  return out;
}

void add_zookeeper_directories(CLI::App& command, zookeeper_directories& to, const std::string& option) {
  command
      .add_option(option, to.data, "the dataDir of a stopped server; repeat it for a majority of an ensemble's voters")
      ->type_name("DIR")
      ->allow_extra_args(false);
  command.add_option("--zookeeper-log", to.logs, "the dataLogDir of each server, in the same order, if they have one")
      ->type_name("DIR")
      ->allow_extra_args(false);
}

}  // namespace troupe::tools
