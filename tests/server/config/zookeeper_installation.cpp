#include <doctest/doctest.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>

#include "server/config/zookeeper_folders.hpp"
#include "server/config/zookeeper_unit.hpp"

namespace troupe {
namespace {

using property_map = std::map<std::string, std::string>;

class machine_files {
 public:
  machine_files() {
    std::string name = (std::filesystem::temp_directory_path() / "troupe-XXXXXX").string();
    REQUIRE(::mkdtemp(name.data()) != nullptr);
    root = std::filesystem::canonical(name);
  }
  ~machine_files() { std::filesystem::remove_all(root); }

  std::filesystem::path write(const std::string& name, const std::string& text) const {
    std::filesystem::create_directories((root / name).parent_path());
    std::ofstream(root / name) << text;
    return root / name;
  }
  unit_files units() const { return unit_files({root / "etc", root / "lib"}); }

  std::filesystem::path root;
};

TEST_CASE("a path is in ZooKeeper's folders by its name, by a link, or by a bind mount") {
  const machine_files machine;
  const auto table = machine.write("mountinfo",
                                   "1 0 8:1 / / rw\n"
                                   "2 1 8:2 / /srv/zk\\040data/log rw\n"
                                   "3 1 8:2 /ours /mnt/bound rw\n"
                                   "4 1 8:3 / /mnt/disk rw\n"
                                   "5 1 8:3 /zk /var/lib/zookeeper rw\n");
  const zookeeper_folders folders("/opt/zk/conf/zoo.cfg", {"/srv/zk data/"}, std::nullopt, read_mounts(table));
  CHECK(folders.containing("/srv/zk data/troupe") == "/srv/zk data");
  CHECK(folders.containing("/opt/zk/ssl/server.p12") == "/opt/zk");
  CHECK(folders.containing("/mnt/bound/log") == "/srv/zk data");
  CHECK(folders.containing("/mnt/disk/zk/log") == "/var/lib/zookeeper");
  std::filesystem::create_symlink("/srv/zk data/missing", machine.root / "link");
  CHECK(folders.containing(machine.root / "link") == "/srv/zk data");
  for (const auto* safe : {"/srv/zk data-2", "/opt/other", "/mnt/disk/troupe-log", "/var/lib/troupe"})
    CHECK(folders.containing(safe).empty());
  CHECK(zookeeper_folders("/etc/zoo.cfg", {"/data"}, std::nullopt, {}).containing("/etc/ssl/server.pem").empty());
}

TEST_CASE("the unit of a stopped server is found although it is masked") {
  const machine_files machine;
  const auto zoo_cfg = machine.write("zk/conf/zoo.cfg", "");
  machine.write("lib/zk.service",
                "[Service]\nExecStart=" + machine.write("zk/bin/zkServer.sh", "").string() + " start\n");
  machine.write("lib/other.service", "[Service]\nExecStart=/opt/other/bin/zkServer.sh\n");
  machine.write("etc/zk.service.d/local.conf", "[Service]\nUser=zookeeper\n");
  std::filesystem::create_symlink("/dev/null", machine.root / "etc/zk.service");
  CHECK(machine.units().unit_of(zoo_cfg) == "zk.service");
  CHECK(machine.units().unit_of(machine.write("elsewhere/conf/zoo.cfg", "")) == "zookeeper.service");
}

TEST_CASE("only properties that a node honours or refuses affect it") {
  for (const auto* name : {"jute.maxbuffer", "zookeeper.sessionRequireClientSASLAuth", "zookeeper.ssl.crl"})
    CHECK(affects_node(name));
  for (const auto* name : {"zookeeper.log.dir", "zookeeper.clientPort", "skipACL", "log4j.configuration"})
    CHECK_FALSE(affects_node(name));
}

TEST_CASE("the values in the JVM's own variables and argument files are exact") {
  jvm_flags flags;
  for (const auto& one : split_jvm_arguments("-Da=pa$$word '-Db=two words' -Dc=\"x#y\"")) flags.add_argument(one);
  for (const auto& one : split_jvm_arguments("# -Dcomment=1\r\n-Dd=\"say \\\"hi\\\"\" -De=1\r\n", true))
    flags.add_argument(one);
  CHECK(flags.properties ==
        property_map{{"a", "pa$$word"}, {"b", "two words"}, {"c", "x#y"}, {"d", "say \"hi\""}, {"e", "1"}});
}

TEST_CASE("only the copy of zoo.cfg that release 0.8 has made draws the warning") {
  const machine_files machine;
  CHECK(danger_of_release_0_8(machine.write("zoo.cfg", "dataDir=/data\n")).empty());
  const auto copy =
      machine.write("zoo.cfg", "# dataDir=/data\n\n# Added by `troupe migrate in`.\ndataDir=/var/lib/troupe\n");
  CHECK(danger_of_release_0_8(copy).ends_with("--zoo-cfg=" + copy.string()));
}

}  // namespace
}  // namespace troupe
