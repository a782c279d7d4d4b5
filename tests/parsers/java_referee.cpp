/// Where Troupe replaces a reader of Java or ZooKeeper, both get the same generated files. One JVM reads them all.

#include <cstdlib>
#include <map>

#include "base/hex.hpp"
#include "base/java_properties.hpp"
#include "base/plain_text.hpp"
#include "base/programs.hpp"
#include "base/secret_file.hpp"
#include "server/config/jaas.hpp"
#include "server/config/zoo_cfg.hpp"
#include "tests/parsers/token_files.hpp"

namespace troupe::testing {
namespace {

constexpr const char* refused_result = "refused";

/// In the form of JavaReferee.java.
template <class Entries>
std::string referee_lines(const Entries& entries) {
  std::string text;
  for (const auto& [key, value] : entries) text += bytes_to_hex(key) + "=" + bytes_to_hex(value) + "\n";
  return text;
}

std::string our_jaas(const std::filesystem::path& file) try {
  return referee_lines(read_jaas(file, "Server", {{"p", "value"}}).options);
} catch (const std::runtime_error&) {
  return refused_result;
}

std::string our_properties(const std::filesystem::path& file) {
  std::map<std::string, std::string> entries;
  for (const auto& one : java_properties(plain_text(read_text_file(file)))) {
    if (one.is_malformed) return refused_result;
    entries[one.key] = one.value;
  }
  return referee_lines(entries);
}

std::string our_zoo_cfg(const std::filesystem::path& file) {
  node_actor_config caf;
  const auto [config, errors] = load_zoo_cfg(file, caf).loaded;
  if (!errors.empty()) return refused_result;
  std::map<std::string, std::string> entries{{"port", std::to_string(config.client_port)},
                                             {"tick", std::to_string(config.tick_ms)}};
  for (const auto& member : config.members)
    entries[std::format("server.{}", member.id)] =
        member.address.text() + (member.observer ? " OBSERVER" : " PARTICIPANT");
  return referee_lines(entries);
}

/// The keys differ even after they are trimmed, because ZooKeeper takes any one of two equal ones.
std::string random_properties_file(random_input& random) {
  std::string text;
  for (auto line = 1 + random.below(4); line > 0; --line) {
    text += random.one_of({"", "", " \t", "#", "!", "\\\n"}) + "k" + std::to_string(line);
    for (auto count = random.below(7); count > 0; --count)
      text += random.one_of({"a", "=", ":", " ", "\f", "#", "\\", "\\\\", "\\n", "\\ ", "\\u00e9", "\\\n ", "\xfc"});
    text += random.one_of({"\n", "\r\n", "\r", "\n\n", "\n\\\n# c\n"});
  }
  return text + "last=1\n";
}

struct refereed_file {
  std::filesystem::path path;
  std::string (*read)(const std::filesystem::path&);
  bool has_slip;  ///< Troupe may refuse a slip that the referee lets pass.
};

}  // namespace

TEST_CASE("Troupe reads JAAS files, properties and zoo.cfg as Java and ZooKeeper do, or refuses a slip") {
  const std::string zookeeper_jar = "/usr/share/java/zookeeper.jar";
  if (!std::filesystem::exists(zookeeper_jar)) {
    MESSAGE("SKIPPED: Debian's package zookeeper is not installed");
    return;
  }
  const char* source = std::getenv("TROUPE_SOURCE");
  REQUIRE(source != nullptr);
  const scratch_folder data;
  const scratch_folder folder;
  data.write("myid", "1");
  std::vector<refereed_file> files;
  for_each_seed([&](random_input& random) {
    const auto name = std::to_string(files.size());
    const bool has_slip = !random.one_in(4);
    const auto text_of_tokens = [&](const token_list& tokens, const token_list& strays) {
      return joined(has_slip ? with_slip(random, tokens, strays) : tokens, "");
    };
    files.push_back(
        {folder.write(name + ".jaas", text_of_tokens(random_jaas(random), jaas_strays)), our_jaas, has_slip});
    files.push_back({folder.write(name + ".properties", random_properties_file(random)), our_properties, false});
    const auto zoo_cfg = text_of_tokens(random_zoo_cfg(random, data.path), zoo_cfg_strays);
    files.push_back({folder.write(name + ".cfg", zoo_cfg), our_zoo_cfg, has_slip});
  });
  // With an empty file of hosts, the JVM asks no name server for a misspelled address.
  output_of_program({"java", "-XX:TieredStopAtLevel=1", "-Djdk.net.hosts.file=/dev/null", "-Dp=value", "-cp",
                     zookeeper_jar, std::string(source) + "/tests/parsers/JavaReferee.java", folder.path.string()});
  for (const auto& [path, read, has_slip] : files) {
    const auto text = read_secret_file(path);
    CAPTURE(text);
    const auto ours = read(path);
    const auto theirs = read_secret_file(path.string() + ".java-result");
    if (has_slip && ours == refused_result) continue;
    // ZooKeeper needs more keys in a zoo.cfg than Troupe does.
    if (has_slip && read == our_zoo_cfg && theirs == refused_result) continue;
    CHECK(ours == theirs);
  }
}

}  // namespace troupe::testing
