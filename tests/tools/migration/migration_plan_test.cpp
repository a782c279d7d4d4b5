#include "tools/migration/plan/migration_plan.hpp"

#include <doctest/doctest.h>

#include <cstdlib>
#include <fstream>

#include "base/text.hpp"
#include "server/config/service_paths.hpp"
#include "tools/migration/machine/records.hpp"
#include "tools/migration/machine/systemd.hpp"
#include "tools/migration/plan/demanded_access.hpp"
#include "tools/migration/plan/plan_text.hpp"

namespace troupe::migration {
namespace {

namespace fs = std::filesystem;
using doctest::Contains;

constexpr std::uint64_t gib = std::uint64_t{1} << 30;
constexpr auto require_sasl = "zookeeper.sessionRequireClientSASLAuth";
constexpr auto jaas_property = "java.security.auth.login.config";
constexpr auto packaged_conf = "[troupe]\ndata-dir = \"/var/lib/troupe\"\nclient-address = \"127.0.0.1\"\n";

/// A machine with a fresh package of Troupe, on which a standalone ZooKeeper runs. Only the files that the real translation reads
/// are on the disk.
class scene : public file_lookups {
 public:
  scene() {
    std::string name = (fs::temp_directory_path() / "troupe-XXXXXX").string();
    REQUIRE(::mkdtemp(name.data()) != nullptr);
    root = name;
    request.zoo_cfg = write("zoo.cfg", "dataDir=/var/lib/zookeeper\nclientPort=2181\n");
    jaas = write("jaas.conf", "Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_a=\"b\"; };");
    machine.zookeeper = {request.zoo_cfg, {"/var/lib/zookeeper"}, 100, observed_server{.ports = {2181}}};
    machine.service = {.flags = {service_paths::node_conf}, .data_dir = service_paths::home, .bootstraps = true};
    service().sandbox.of_service = {{"0:1", "/inaccessible/dir", "/home", true}, {"", "/usr", "/usr", true}};
    texts[service_paths::node_conf] = packaged_conf;
    use_node_dir(service_paths::home);
  }
  ~scene() override { fs::remove_all(root); }

  fs::path write(const std::string& name, const std::string& text) {
    fs::create_directories((root / name).parent_path());
    std::ofstream(root / name) << text;
    texts[root / name] = text;
    return root / name;
  }
  void use_node_dir(const fs::path& directory) {
    machine.present_dir = directory;
    machine.data.node_dir = directory.string();
  }
  /// The state after the present plan has been applied.
  void apply() {
    const auto done = plan();
    texts[service_paths::node_conf] = conf_of(done).text();
    service().record = done.service->record;
    service().data_dir = done.placement.data_dir;
    service().bootstraps = false;
    sizes[done.placement.data_dir] = gib;
    machine.data.fence.emplace();
    server().process = 0;
  }
  /// The state after a migration with --no-service, and the installation of the package.
  void migrate_without_service() {
    machine.data.fence.emplace();
    server().process = 0;
    use_node_dir("/var/lib/zookeeper/troupe");
    sizes[machine.present_dir] = 2 * gib;
  }
  void use_ensemble(const std::string& lines = "") {
    write("data/myid", "1\n");
    write("zoo.cfg",
          "dataDir=" + (root / "data").string() +
              "\nclientPort=2181\ninitLimit=5\nsyncLimit=2\nserver.1=zk1:2888:3888\nserver.2=zk2:2888:3888\n" + lines);
  }

  zookeeper_server& server() { return machine.zookeeper; }
  packaged_service& service() { return *machine.service; }
  plan_input input() const { return {request, machine, *this}; }
  migration_plan plan() const { return plan_migration(input()); }
  static node_conf_draft conf_of(const migration_plan& made) {
    return made.service->copies.applied_to(made.service->draft, service_paths::copied_secrets_dir);
  }
  /// All that the command prints.
  doctest::String text() const {
    const auto made = plan();
    return (joined(made.warnings, "\n") + plan_text(made) + joined(made.obstacles, "\n")).c_str();
  }
  bool says(const char* part) const { return Contains(part).checkWith(text()); }

  path_facts look_at(const fs::path& path) const override {
    path_facts found{.resolved = links.contains(path) ? links.at(path) : path, .is_link = links.contains(path)};
    for (const auto& folder : {fs::path("/var/lib/zookeeper"), machine.zookeeper.directories.back(), root})
      if (is_within(found.resolved, folder)) found.zookeeper_folder = folder;
    found.mount = mount_of(found.resolved, mounts);
    found.is_directory = path == "/mnt/disk" || sizes.contains(path);
    found.is_unused = !sizes.contains(path) && !texts.contains(path);
    return found;
  }
  bool has_node_files(const fs::path& directory) const override { return sizes.contains(directory); }
  std::uint64_t used_bytes(const fs::path& directory) const override {
    const auto found = sizes.find(look_at(directory).resolved);
    return found == sizes.end() ? 0 : found->second;
  }
  std::uint64_t free_bytes(const fs::path& directory) const override {
    return look_at(directory).mount.at == "/" ? free_on_root : 100 * gib;
  }
  configuration_bytes read(const fs::path& file) const override {
    return texts.contains(file) ? configuration_bytes{texts.at(file), ""} : configuration_bytes{"", "missing"};
  }
  bool can_service_read(const fs::path&) const override { return true; }
  zoo_cfg_result translate(const fs::path& zoo_cfg, const std::vector<std::string>& settings,
                           const std::vector<std::string>& definitions) const override {
    node_actor_config caf;
    return load_zoo_cfg(zoo_cfg, caf, settings, definitions);
  }
  std::set<fs::path> exposed_secrets(const node_config&) const override { return {"/etc/public.conf"}; }
  std::vector<fs::path> keytabs_of(const node_config&) const override { return {}; }

  fs::path root;
  fs::path jaas;
  way_in_request request;
  machine_facts machine;
  std::map<fs::path, std::string> texts;
  std::map<fs::path, std::uint64_t> sizes;  ///< of the directories that have a node's files
  std::map<fs::path, fs::path> links;
  std::vector<mounted_folder> mounts{{"8:1", "/", "/"}, {"8:2", "/", "/mnt/disk"}};
  std::uint64_t free_on_root = 100 * gib;
};

bool demands_sasl(const migration_plan& plan) {
  return plan.config.enforced_schemes == std::vector<std::string>{"sasl"};
}

// ---- the states of a machine

TEST_CASE_FIXTURE(scene, "a running server is stopped and imported, and its flags and its JAAS file are taken over") {
  request.swaps_services = true;
  server().seen->flags.properties = {{require_sasl, "true"}, {jaas_property, jaas}};
  server().seen->ports.insert(9999);
  const auto made = plan();
  CHECK(made.kind == plan_kind::import_data);
  CHECK(made.obstacles.empty());
  CHECK(made.stop_commands == std::vector<command_words>{{"disable", "--now", "troupe.service"},
                                                         {"stop", "zookeeper.service"},
                                                         {"mask", "zookeeper.service"}});
  CHECK(made.starts_node);
  CHECK(demands_sasl(made));
  CHECK_FALSE(made.config.auto_bootstrap);
  CHECK(made.config.http_port == 0);
  CHECK(conf_of(made).string_of("sasl-users") == "/etc/troupe/from-zookeeper/jaas.conf");
  CHECK(made.service->record.originals.at("jaas.conf") == jaas);
  CHECK(says("will close: 9999"));
}

TEST_CASE_FIXTURE(scene, "without the option the plan touches no unit, and the dry run offers the option") {
  request.settings = {"memory=1GiB"};
  CHECK(plan().stop_commands.empty());
  CHECK_FALSE(plan().starts_node);
  CHECK(migration_line_text(input()).ends_with("zoo.cfg --set='memory=1GiB' --swap-services --yes"));
}

TEST_CASE_FIXTURE(scene, "a stopped server without a current record needs the operator's word that -D is complete") {
  server() = {.zoo_cfg = request.zoo_cfg, .directories = server().directories, .record_problem = "it is outdated"};
  request.definitions = {std::string(require_sasl) + "=true"};
  CHECK_THROWS_WITH(plan(), Contains("because it is outdated"));
  request.has_all_properties = true;
  CHECK(demands_sasl(plan()));
  CHECK(says("Port 8080 will close"));
  machine.service.reset();
  CHECK(demands_sasl(plan()));
  request.has_all_properties = false;
  CHECK_THROWS_WITH(plan(), Contains("--no-other-properties"));
}

TEST_CASE_FIXTURE(scene, "the swap uses no record of a dry run, but continues its own interrupted run") {
  request.swaps_services = true;
  server().process = 0;
  CHECK_THROWS_WITH(plan(), Contains("systemctl restart zookeeper"));
  server().seen->is_of_swap = true;
  CHECK(plan().kind == plan_kind::import_data);
  server().seen.reset();
  CHECK_THROWS_WITH(plan(), Contains("ZooKeeper does not run"));
}

TEST_CASE_FIXTURE(scene, "a node that the operator starts gets advice, and cannot be swapped") {
  machine.service.reset();
  use_node_dir("/var/lib/zookeeper/troupe");
  server().seen->flags.properties = {{"jute.maxbuffer", "2000000"}};
  CHECK_FALSE(plan().service);
  CHECK(says("Give them to `troupe node` with -D"));
  machine.data.fence.emplace();
  CHECK(plan().kind == plan_kind::nothing);
  request.log_dir = "/mnt/disk/log";
  CHECK(plan().kind == plan_kind::move_log);
  request.swaps_services = true;
  CHECK_THROWS_WITH(plan(), Contains("Install the package"));
}

TEST_CASE_FIXTURE(scene, "a migrated machine changes only by new options, and keeps the operator's edits") {
  apply();
  CHECK(plan().kind == plan_kind::nothing);
  CHECK(says("nothing was changed"));
  request.swaps_services = true;
  CHECK(plan().starts_node);
  CHECK_FALSE(says("nothing was changed"));
  request.swaps_services = false;
  texts[service_paths::node_conf] += "max-connections = 77\n";
  request.definitions = {"jute.maxbuffer=2000000"};
  machine.node_runs = true;
  const auto made = plan();
  CHECK(made.kind == plan_kind::amend_service);
  CHECK(made.obstacles.empty());
  CHECK(made.config.max_request_bytes == 2000000);
  CHECK(conf_of(made).values.at("max-connections") == "77");
  request.log_dir = "/mnt/disk/log";
  CHECK(says("because the node runs"));
}

TEST_CASE_FIXTURE(scene, "after a purge of Troupe the service is set up again") {
  machine.data.fence.emplace();
  server().process = 0;
  CHECK(plan().kind == plan_kind::set_up_service);
  CHECK_FALSE(plan().config.auto_bootstrap);
  CHECK(says("has no data"));
}

TEST_CASE_FIXTURE(scene, "a second migration keeps the operator's keys") {
  apply();
  texts[service_paths::node_conf] += "max-connections = 77\n";
  machine.data.fence.reset();
  CHECK(plan().kind == plan_kind::import_data);
  CHECK(plan().service->draft.own == std::set<std::string>{"max-connections"});
}

TEST_CASE_FIXTURE(scene, "a node that gets the service later leaves ZooKeeper's folders") {
  migrate_without_service();
  links["/var/lib/zookeeper/troupe/log"] = "/var/lib/zookeeper/txlog/troupe";
  const auto made = plan();
  CHECK(made.kind == plan_kind::set_up_service);
  CHECK(made.placement.data_dir == service_paths::inner_data_dir);
  CHECK(made.placement.log_link.empty());
  machine.node_runs = true;
  CHECK(says("because the node runs"));
}

TEST_CASE_FIXTURE(scene, "the data and the transaction log do not move to a disk that is too small") {
  migrate_without_service();
  free_on_root = gib;
  CHECK_THROWS_WITH(plan(), Contains("free, but the node needs"));
  request.data_dir = "/mnt/disk/troupe";
  CHECK(plan().placement.data_dir == "/mnt/disk/troupe");

  request.data_dir.clear();
  use_node_dir(service_paths::inner_data_dir);
  links[machine.present_dir / "log"] = "/var/lib/zookeeper/txlog";
  sizes["/var/lib/zookeeper/txlog"] = 2 * gib;
  CHECK_THROWS_WITH(plan(), Contains("free, but the node needs"));
}

// ---- access

TEST_CASE_FIXTURE(scene, "a deleted link of the unit loses no flag, and the way back enables the unit's file") {
  server().process = 0;
  server().seen->flags.properties = {{require_sasl, "true"}};
  server().unit = {"zookeeper.service", false, "/opt/zookeeper/zookeeper.service"};
  CHECK(demands_sasl(plan()));
  CHECK(start_zookeeper_line(plan().service->record.unit) ==
        "systemctl unmask zookeeper && systemctl enable /opt/zookeeper/zookeeper.service && systemctl restart "
        "zookeeper");
  CHECK(stop_zookeeper_commands(server().unit).back() == command_words{"link", "/opt/zookeeper/zookeeper.service"});
}

TEST_CASE_FIXTURE(scene, "a node that the operator starts must get the options that demand ZooKeeper's logins") {
  machine.service.reset();
  server().seen->flags.properties = {{require_sasl, "true"}};
  CHECK_THROWS_WITH(plan(), Contains("demand a login by sasl, but a node with these options would not"));
  server().seen->flags.properties.clear();
  server().seen->anonymous = anonymous_access::refused;
  CHECK_THROWS_WITH(plan(), Contains("the node would admit it"));
  request.definitions = {std::string(require_sasl) + "=true"};
  CHECK(demands_sasl(plan()));
}

TEST_CASE_FIXTURE(scene, "the admin port stays at all addresses if the running server has it there") {
  server().seen->ports.insert(8080);
  CHECK(plan().config.http_port == 8080);
  CHECK(plan().config.http_address == "0.0.0.0");
  server().seen->flags.properties = {{"zookeeper.admin.serverAddress", "127.0.0.1"}};
  CHECK(plan().config.http_address == "127.0.0.1");
}

TEST_CASE_FIXTURE(scene,
                  "node.conf says that the peers are open only where ZooKeeper's were, and until it gets a secret") {
  use_ensemble();
  CHECK(conf_of(plan()).values.at("peer-secret-required") == "false");
  request.settings = {"peer-secret=/etc/secret"};
  CHECK_FALSE(has_open_peers(plan().config));
  request.settings.clear();
  apply();
  request.settings = {"peer-secret=/etc/secret"};
  CHECK(plan().kind == plan_kind::amend_service);
  CHECK_FALSE(has_open_peers(plan().config));
}

TEST_CASE_FIXTURE(scene, "a secret that all users can read is copied, because the node would refuse it") {
  use_ensemble();
  texts["/etc/public.conf"] = texts["/etc/private.conf"] = std::string(32, 's');
  request.settings = {"peer-secret=/etc/public.conf"};
  CHECK(conf_of(plan()).string_of("peer-secret") == "/etc/troupe/from-zookeeper/public.conf");
  request.settings = {"peer-secret=/etc/private.conf"};
  CHECK(conf_of(plan()).string_of("peer-secret") == "/etc/private.conf");
}

TEST_CASE("a further scheme, a plain port and skipped ACLs each drop a demand") {
  using words = std::vector<std::string>;
  node_config strict;
  strict.enforced_schemes = {"sasl"};
  strict.client_port = 0;
  strict.secure_client_port = 2281;
  strict.tls.of_clients = tls::demand::need;
  auto open = strict;
  CHECK(dropped_demands(strict, open).empty());
  open.enforced_schemes = {"sasl", "digest"};
  open.client_port = 2181;
  open.skips_acls = true;
  CHECK(dropped_demands(strict, open) ==
        words{"a login by sasl", "a client certificate", "the permissions of the ACLs"});
  CHECK(dropped_demands(open, strict).empty());
  CHECK(demanded_logins(open) == words{"a login by sasl or digest"});
}

TEST_CASE_FIXTURE(scene, "the node must not admit a client that ZooKeeper has refused, unless the operator says so") {
  CHECK(says("did not answer a test client"));
  server().seen->anonymous = anonymous_access::refused;
  CHECK_THROWS_WITH(plan(), Contains("-Dzookeeper.sessionRequireClientSASLAuth=true"));
  request.definitions = {std::string(require_sasl) + "=true"};
  CHECK_FALSE(says("would admit it"));
  request.definitions = {std::string(require_sasl) + "=false"};
  CHECK(says("would admit it"));
}

TEST_CASE_FIXTURE(scene, "a certificate that peers would refuse stops the migration, unless a peer has accepted it") {
  const auto made = plan();
  CHECK_THROWS_WITH(judge_start(made, {.certificate_warnings = {"wrong CA"}}), Contains("wrong CA"));
  CHECK_NOTHROW(judge_start(made, {.certificate_warnings = {"wrong CA"}, .accepting_peers = {2}}));
  CHECK_THROWS_WITH(judge_start(made, {.refusals = {{2, "wrong secret"}}}), Contains("node 2: wrong secret"));
  CHECK_THROWS_WITH(judge_start(made, {.errors = {"port in use"}}), Contains("could not start:\nport in use"));
}

// ---- records

TEST_CASE_FIXTURE(scene, "the record of a migration is read in JSON and in the lines of release 0.10.0") {
  const auto file = write("record",
                          "# Written by `troupe migrate in`, for its later runs. No node reads this file.\n"
                          "copy=jaas.conf/opt/zk/jaas.conf\ndirectory=/data\ndirectory=/log\ngenerated=id=2\n"
                          "property=a=b=c\nunit=zk.service\nunit-file=/opt/zk.service\nzoo-cfg=/opt/zk/zoo.cfg\n");
  for (int round = 0; round < 2; ++round) {
    const auto record = read_migration_record(file).value();
    CHECK(record.zoo_cfg == "/opt/zk/zoo.cfg");
    CHECK(record.directories == std::vector<fs::path>{"/data", "/log"});
    CHECK(record.unit.name == "zk.service");
    CHECK(record.unit.linked_file == "/opt/zk.service");
    CHECK(record.definitions == std::vector<std::string>{"a=b=c"});
    CHECK(record.generated.at("id") == "2");
    CHECK(record.originals.at("jaas.conf") == "/opt/zk/jaas.conf");
    write_migration_record(record, file);
    CHECK(read_configuration_file(file).text.starts_with('{'));
  }
  CHECK_FALSE(read_migration_record(root / "missing"));
  CHECK_THROWS_WITH(read_migration_record(write("record", "{}")), Contains("is not a complete record"));
}

TEST_CASE_FIXTURE(scene, "the record of a dry run reads back, and one of release 0.10.0 is named as the problem") {
  server_record record{.data_dir = root, .seen = {.ports = {2181}, .anonymous = anonymous_access::refused}};
  record.seen.flags.properties = {{"password", "two\nlines"}};
  write_server_record(record, false);
  std::string problem;
  const auto seen = read_server_record(root, false, problem).value().seen;
  CHECK(seen.flags.properties == record.seen.flags.properties);
  CHECK(seen.ports == record.seen.ports);
  CHECK(seen.anonymous == anonymous_access::refused);
  write("troupe-dry-run.json", "# Written by `troupe migrate in`\nwritten-by=swap\n");
  CHECK_FALSE(read_server_record(root, false, problem));
  CHECK(problem.ends_with("is from an earlier release, or corrupt"));
}

// ---- units

TEST_CASE_FIXTURE(scene, "a service that keeps trying to start is stopped before ZooKeeper") {
  service().is_started = true;
  CHECK(plan().stop_commands == std::vector<command_words>{{"stop", "troupe.service"}});
  request.is_dry_run = true;
  CHECK(plan().obstacles.size() == 1);
  request.swaps_services = true;
  CHECK(plan().obstacles.empty());
  CHECK(plan().stop_commands.front() == command_words{"disable", "--now", "troupe.service"});
}

TEST_CASE_FIXTURE(scene, "the first advice for a service that serves an empty tree leads to ZooKeeper's data") {
  machine.node_runs = true;
  CHECK_THROWS_WITH(plan(), Contains("systemctl disable --now troupe"));
  machine.node_runs = false;
  machine.data.node_zxid = 5;
  CHECK_THROWS_WITH(plan(), Contains("files lack. To migrate ZooKeeper's data, move that directory away"));
}

TEST_CASE_FIXTURE(scene, "a node that holds its writes for the way back is not taken for one with an empty tree") {
  machine.node_runs = true;
  machine.data.exported.emplace().zxid = 5;
  CHECK_THROWS_WITH(plan(), Contains("an export that ZooKeeper has never served"));
}

TEST_CASE_FIXTURE(scene, "dependent units are an obstacle before the outage, and only a note during it") {
  server().dependencies = {{"kafka.service", "/etc/systemd/system/kafka.service.requires/zk.service"}};
  CHECK(plan().obstacles.empty());
  CHECK(says("rm /etc/systemd/system/kafka.service.requires/zk.service && systemctl daemon-reload"));
  request.swaps_services = true;
  CHECK(plan().obstacles.size() == 1);
}

TEST_CASE_FIXTURE(scene, "systemd names the dependents, and their files name the alias that must go") {
  const auto file = write("kafka.service", "[Unit]\n#Requires=zookeeper.service\nBindsTo = zk.service\n");
  const auto kafka = "Id=kafka.service\nBindsTo=zookeeper.service\nFragmentPath=" + file.string() + "\n\n";
  const auto units = parse_unit_properties(kafka + kafka +
                                           "Id=nifi.service\nWants=zookeeper.service\nRequires=my-zookeeper.service\n\n"
                                           "Id=multi-user.target\nWants=zookeeper.service\n");
  const std::vector<std::string> names{"zookeeper.service", "zk.service"};
  const auto found = dependencies_among(units, {}, names);
  REQUIRE(found.size() == 1);
  CHECK(found[0].file == file);
  CHECK(found[0].named_as == "zk.service");
  const auto without_mask = dependencies_among(units, {.is_maskable = false}, names);
  REQUIRE(without_mask.size() == 2);
  CHECK(without_mask[1].dependent == "nifi.service");
}

TEST_CASE_FIXTURE(scene, "a unit that also runs a broker is neither stopped nor offered") {
  server().unit_problem = "kafka.service also runs java";
  CHECK(migration_line_text(input()).find("Or stop it yourself") != std::string::npos);
  request.swaps_services = true;
  CHECK(says("kafka.service also runs java"));
}

TEST_CASE_FIXTURE(scene, "the line after a failure cancels first if ZooKeeper's folder may be renamed") {
  CHECK(recovery_text(input(), false).ends_with(":\n  " + start_zookeeper_line({})));
  CHECK(recovery_text(input(), true).ends_with("--cancel --yes && " + start_zookeeper_line({})));
}

// ---- places

TEST_CASE_FIXTURE(scene,
                  "places of ZooKeeper and places that systemd closes are refused, unless a drop-in opens them") {
  request.data_dir = "/var/lib/zookeeper/ours";
  CHECK_THROWS_WITH(plan(), Contains("belongs to ZooKeeper"));
  request.data_dir = "/usr/local/troupe";
  CHECK_THROWS_WITH(plan(), Contains("write nothing below /usr"));
  service().sandbox.of_service.push_back({"", "/usr/local/troupe", "/usr/local/troupe"});
  CHECK(plan().placement.data_dir == "/usr/local/troupe");
}

TEST_CASE_FIXTURE(scene, "the plan says how to keep ZooKeeper's disks, but not one for temporary files") {
  server().directories.emplace_back("/mnt/disk/zookeeper");
  CHECK(says("add --log-dir=/mnt/disk/troupe-log."));
  mounts.push_back({"8:3", "/", "/var/lib/zookeeper"});
  CHECK(says("mount --bind /mnt/troupe-disk/zookeeper.files /var/lib/zookeeper"));
  server().dependencies = {{"kafka.service"}};
  CHECK_FALSE(says("systemctl stop"));
  server().dependencies.clear();
  server().directories = {"/home/zookeeper"};
  mounts.push_back({"8:4", "/", "/home"});
  CHECK(says("first mount that disk at a place of its own"));
  CHECK_FALSE(says("umount"));
  server().directories = {"/tmp/zookeeper"};
  mounts.push_back({"0:9", "/", "/tmp"});
  CHECK_FALSE(says("disk of dataDir"));
}

TEST_CASE_FIXTURE(scene, "a step that stops the quorum is refused only while another voter is down") {
  using enum voter_state;
  const auto is_refused_with = [&](const std::vector<voter_state>& others) {
    std::string lines;
    machine.other_voters.clear();
    for (std::size_t id = 2; id < others.size() + 2; ++id) {
      if (id > 2) lines += "server." + std::to_string(id) + "=zk" + std::to_string(id) + ":2888:3888\n";
      machine.other_voters[static_cast<node_id>(id)] = others[id - 2];
    }
    use_ensemble(lines);
    return !plan().obstacles.empty();
  };
  CHECK_FALSE(is_refused_with({zookeeper, zookeeper}));
  CHECK_FALSE(is_refused_with({node, zookeeper}));
  CHECK_FALSE(is_refused_with({node, zookeeper, zookeeper}));
  CHECK_FALSE(is_refused_with({zookeeper, zookeeper, zookeeper, down}));
  CHECK_FALSE(is_refused_with({node, down}));
  CHECK_FALSE(is_refused_with({down, down}));
  CHECK(is_refused_with({node, zookeeper, zookeeper, down}));
  CHECK(is_refused_with({zookeeper, down}));
  CHECK(says("server 3 at zk3 is down"));
  request.allows_downtime = true;
  CHECK(plan().obstacles.empty());
  CHECK(says("server 3 at zk3 is down"));
  CHECK(migration_line_text(input()).ends_with("--allow-downtime --swap-services --yes"));
}

}  // namespace
}  // namespace troupe::migration
