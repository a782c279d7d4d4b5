#include "server/config/zoo_cfg.hpp"

#include <doctest/doctest.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <sstream>

#include "base/java_properties.hpp"
#include "cluster/members/server_line.hpp"
#include "server/config/zoo_cfg_keys.hpp"

namespace troupe {
namespace {

namespace fs = std::filesystem;

/// The working directory, with zoo.cfg and its dataDir `data`.
class zookeeper_folder {
 public:
  zookeeper_folder() {
    std::string name = (fs::temp_directory_path() / "troupe-XXXXXX").string();
    REQUIRE(::mkdtemp(name.data()) != nullptr);
    path = name;
    fs::create_directory(path / "data");
    fs::current_path(path);
  }
  ~zookeeper_folder() {
    fs::current_path(former_directory_);
    fs::remove_all(path);
  }

  void write(const std::string& name, const std::string& text) const { std::ofstream(path / name) << text; }

  zoo_cfg_result load(const std::string& text, const std::vector<std::string>& flags = {}) const {
    write("zoo.cfg", text);
    node_actor_config caf;
    return load_zoo_cfg(path / "zoo.cfg", caf, {}, flags);
  }

  /// Of a file that has a data directory and a client port, and these lines from line 3 on.
  zoo_cfg_result load_more(const std::string& lines, const std::vector<std::string>& flags = {}) const {
    return load("dataDir=data\nclientPort=2181\n" + lines, flags);
  }

  std::string complaint(const std::string& lines) const {
    const auto result = load_more(lines);
    REQUIRE(result.loaded.errors.size() == 1);
    return result.loaded.errors[0];
  }

  fs::path path;

 private:
  fs::path former_directory_ = fs::current_path();
};

bool has(const std::string& text, const std::string& part) { return text.find(part) != std::string::npos; }

bool any_has(const std::vector<std::string>& lines, const std::string& part) {
  return std::any_of(lines.begin(), lines.end(), [&](const auto& line) { return has(line, part); });
}

const char* const three_servers =
    "server.1=zoo1:2888:3888\nserver.2=zoo2:2888:3888\nserver.3=zoo3:2888:3888:observer\n";

TEST_CASE("the smallest zoo.cfg gives a node alone with ZooKeeper's defaults, its data apart from ZooKeeper's") {
  const zookeeper_folder folder;
  const auto [loaded, remarks, directories, translated, names_admin_server] =
      folder.load("tickTime=2000\ndataDir=data\nclientPort=2182\n");
  REQUIRE(loaded.errors == std::vector<std::string>{});
  CHECK(remarks == std::vector<std::string>{});
  const auto& c = loaded.config;
  CHECK(c.alone());
  CHECK(c.client_port == 2182);
  CHECK(c.client_address == "0.0.0.0");
  CHECK(c.data_dir == folder.path / "data" / "troupe");
  CHECK(c.max_session_timeout_ms == 40000);
  CHECK(c.four_letter_words == std::vector<std::string>{"srvr"});
}

TEST_CASE("an ensemble's zoo.cfg gives members with their roles, limits in ticks, and the id of the file myid") {
  const zookeeper_folder folder;
  folder.write("data/myid",
               "\xef\xbb\xbf"
               "2\r\n");
  const auto [loaded, remarks, directories, translated, names_admin_server] = folder.load_more(
      "tickTime=1000\ninitLimit=10\nsyncLimit=1\nmaxClientCnxns=0\nclientPortAddress=10.0.0.2\nweight.2=3\n"
      "4lw.commands.whitelist=ruok, mntr\nminSessionTimeout=3000\nmaxSessionTimeout=-1\nsnapCount=5\n" +
      std::string(three_servers));
  REQUIRE(loaded.errors == std::vector<std::string>{});
  CHECK(remarks == std::vector<std::string>{});
  const auto& c = loaded.config;
  CHECK(c.id == 2);
  REQUIRE(c.members.size() == 3);
  CHECK(c.members[0].address.text() == "zoo1:2888");
  CHECK(c.members[1].weight == 3);
  CHECK(c.members[2].observer);
  CHECK(c.peer_address->text() == "zoo2:2888");
  CHECK(c.init_timeout_ms == 10000);
  CHECK(c.sync_timeout_ms == 1000);
  CHECK(c.ping_interval_ms == 250);
  CHECK(c.min_session_timeout_ms == 3000);
  CHECK(c.max_session_timeout_ms == 20000);
  CHECK(c.max_client_connections == 0);
  CHECK(c.snapshot_distance == 5);
  CHECK(c.client_address == "10.0.0.2");
  CHECK(c.four_letter_words == std::vector<std::string>{"ruok", "mntr", "srvr"});
}

TEST_CASE("a single server line opens a peer port only with standaloneEnabled=false") {
  const zookeeper_folder folder;
  const auto standalone = folder.load_more("server.7=zoo7:2888:3888\nquorumListenOnAllIPs=true\n").loaded;
  REQUIRE(standalone.errors == std::vector<std::string>{});
  CHECK(standalone.config.id == 7);
  CHECK_FALSE(standalone.config.peer_address);
  const auto growing = folder.load_more("server.7=zoo7:2888:3888\nstandaloneEnabled=false\n").loaded;
  REQUIRE(growing.config.peer_address);
  CHECK(growing.config.peer_address->text() == "zoo7:2888");
}

TEST_CASE("a dynamic file brings the members, and this node's line the client port") {
  const zookeeper_folder folder;
  folder.write("data/myid", "3");
  folder.write("zoo.cfg.dynamic.100000000",
               "server.1=zoo1:2888:3888:participant;2181\nserver.2=zoo2:2888:3888:participant;0.0.0.0:2181\n"
               "server.3=[::1]:2888:3888:observer;127.0.0.1:2183\nversion=100000000\n");
  const auto [loaded, remarks, directories, translated, names_admin_server] =
      folder.load("dataDir=data\nstandaloneEnabled=false\ndynamicConfigFile=zoo.cfg.dynamic.100000000\n");
  REQUIRE(loaded.errors == std::vector<std::string>{});
  CHECK(remarks == std::vector<std::string>{});
  CHECK(loaded.config.observer());
  CHECK(loaded.config.client_port == 2183);
  CHECK(loaded.config.client_address == "127.0.0.1");
  CHECK(loaded.config.peer_address->text() == "[::1]:2888");
}

TEST_CASE("what a node goes without is told in a line each, with its place and the reason") {
  const zookeeper_folder folder;
  const auto [loaded, remarks, directories, translated, names_admin_server] = folder.load_more(
      "autopurge.purgeInterval=1\nadmin.serverPort=8080\nmetricsProvider.httpPort=7000\ndataLogDir=/fast\n"
      "ssl.keyStore.location=/k\nfsync.warningthresholdms=1\nsnapCount=5\nsnapCount=6\nsslQuorum=false\n");
  REQUIRE(loaded.errors == std::vector<std::string>{});
  CHECK(loaded.config.snapshot_distance == 6);
  CHECK(remarks.size() == 5);
  CHECK(loaded.config.http_port == 8080);
  CHECK(loaded.config.metrics_port == 7000);
  CHECK(loaded.config.http_address == "0.0.0.0");
  const auto file = (folder.path / "zoo.cfg").string();
  CHECK(any_has(remarks, file + ":3: autopurge.purgeInterval is ignored: Troupe trims"));
  CHECK(any_has(remarks, ":6: dataLogDir is ignored: "));
  CHECK(any_has(remarks, ":7: ssl.keyStore.location is ignored: "));
  CHECK(any_has(remarks, ":8: fsync.warningthresholdms is ignored: slow requests are logged"));
  CHECK(any_has(remarks, ":9: snapCount is ignored: " + file + ":10 sets it again"));
}

TEST_CASE("a node does not begin with an empty tree beside ZooKeeper's data, unless it is told to") {
  const zookeeper_folder folder;
  fs::create_directory(folder.path / "data" / "version-2");
  const auto data = (folder.path / "data").string();
  CHECK(has(folder.complaint(""), "'troupe import --zookeeper=" + data + " --into=" + data + "/troupe'"));
  fs::create_directory(folder.path / "data" / "troupe");
  CHECK(folder.load_more("").loaded.errors.empty());
}

TEST_CASE("an empty folder does not let a member bootstrap beside ZooKeeper's data") {
  const zookeeper_folder folder;
  folder.write("data/myid", "1");
  fs::create_directory(folder.path / "data" / "version-2");
  fs::create_directory(folder.path / "data" / "troupe");
  const auto result = folder.load_more(three_servers);
  CHECK_FALSE(result.loaded.config.auto_bootstrap);
  CHECK(any_has(result.remarks, "troupe migrate in"));
}

TEST_CASE("what the author relies on and a node cannot honour is refused") {
  const zookeeper_folder folder;
  folder.write("data/myid", "1");
  CHECK(has(folder.complaint("admin.needClientAuth=true"), "does not require client certificates"));
  CHECK(has(folder.complaint("admin.forceHttps=true"), "ssl.quorum.keyStore.location is missing"));
  CHECK(has(folder.complaint(three_servers + std::string("quorum.auth.enableSasl=true")), "a section QuorumServer"));
  CHECK_FALSE(has(folder.complaint("SASLAuthenticationProvider.superPassword=hidden"), "hidden"));
  CHECK(has(folder.complaint("authProvider.1=com.example.Own"), "digest, sasl, x509, ip, ensemble and world only"));
  CHECK(folder.load_more("authProvider.1=org.apache.zookeeper.server.auth.DigestAuthenticationProvider")
            .loaded.errors.empty());
}

TEST_CASE("groups of servers make hierarchical quorums; one of all is none") {
  const zookeeper_folder folder;
  folder.write("data/myid", "1");
  CHECK(folder.load_more(three_servers + std::string("group.1=1:2:3\n")).loaded.config.members[0].group == 0);
  const auto two = folder.load_more(three_servers + std::string("group.1=1:2\ngroup.2=3\n")).loaded;
  CHECK(two.errors.empty());
  CHECK(two.config.members[2].group == 2);
  CHECK(has(folder.complaint(three_servers + std::string("group.1=1:2\ngroup.2=2:3\n")), "in another group already"));
  CHECK(has(folder.complaint(three_servers + std::string("group.1=1\ngroup.2=3\n")), "for all voters, or for none"));
}

TEST_CASE("a port with TLS comes with its PEM files, and asks clients for certificates as ZooKeeper does") {
  const zookeeper_folder folder;
  const auto [loaded, remarks, directories, translated, names_admin_server] = folder.load(
      "dataDir=data\nsecureClientPort=2281\nserverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory\n"
      "ssl.keyStore.location=node.pem\nssl.keyStore.password=\nssl.trustStore.location=/"
      "ca.pem\nssl.protocol=TLSv1.3\n");
  REQUIRE(loaded.errors == std::vector<std::string>{});
  const auto& c = loaded.config;
  CHECK(c.client_port == 0);
  CHECK(c.secure_client_port == 2281);
  CHECK(c.secure_client_address == "0.0.0.0");
  CHECK(c.tls.certificate == folder.path / "node.pem");
  CHECK(c.tls.key == c.tls.certificate);
  CHECK(c.tls.authorities == "/ca.pem");
  CHECK(c.tls.of_clients == tls::demand::need);
  CHECK(c.tls.protocols.empty());
  CHECK(remarks.empty());
}

TEST_CASE("nodes speak TLS as ZooKeeper's keys say, beside those without while the port is shared") {
  const zookeeper_folder folder;
  const std::string files = "ssl.quorum.keyStore.location=node.pem\nssl.quorum.trustStore.location=/ca.pem\n";
  const auto both = folder.load_more(files + "sslQuorum=true\nportUnification=true\n");
  REQUIRE(both.loaded.errors == std::vector<std::string>{});
  CHECK(both.loaded.config.link_tls.certificate == folder.path / "node.pem");
  CHECK(both.loaded.config.link_tls.key == folder.path / "node.pem");
  CHECK(both.loaded.config.link_tls.authorities == "/ca.pem");
  CHECK_FALSE(both.loaded.config.link_tls_required);
  CHECK(folder.load_more(files + "sslQuorum=true\n").loaded.config.link_tls_required);
  const auto without = folder.load_more(files);
  CHECK(without.loaded.config.link_tls.certificate.empty());
  CHECK(without.remarks.size() == 2);
  CHECK(has(folder.complaint("ssl.quorum.trustStore.location=/ca.pem\nsslQuorum=true"),
            "sslQuorum=true: ssl.quorum.keyStore.location is missing"));
  CHECK_FALSE(folder.load_more(files + "sslQuorum=true\nssl.quorum.hostnameVerification=false")
                  .loaded.config.link_verifies_names);
}

TEST_CASE("who gets in and what he may do is as ZooKeeper's keys say") {
  const zookeeper_folder folder;
  const std::string digest = "super:" + std::string(27, 'a') + "=";
  folder.write("jaas.conf", "Server { x.DigestLoginModule required user_ann=a; };");
  folder.write("data/myid", "1");
  const auto [loaded, remarks, directories, translated, names_admin_server] = folder.load_more(
      "enforceQuota=true\nsuperUser=ann\n"
      "localSessionsEnabled=true\nsessionRequireClientSASLAuth=true\naudit.enable=true\n"
      "X509AuthenticationProvider.superUser=CN=admin\n"
      "DigestAuthenticationProvider.superDigest=" +
          digest + "\n" + three_servers,
      {"readonlymode.enabled=true", "java.security.auth.login.config=jaas.conf"});
  REQUIRE(loaded.errors == std::vector<std::string>{});
  CHECK(remarks.empty());
  const auto& c = loaded.config;
  CHECK(c.enforces_quotas);
  CHECK(c.read_only_mode);
  CHECK(c.local_sessions);
  CHECK_FALSE(c.upgrades_local_sessions);
  CHECK(c.sasl_super_user == "ann");
  CHECK(c.x509_super_user == "CN=admin");
  CHECK(c.audit_file == "log");
  CHECK(c.super_digest == digest);
  CHECK(c.enforced_schemes == std::vector<std::string>{"sasl"});
  const auto both = folder.load_more("enforce.auth.enabled=true\nenforce.auth.schemes=digest, sasl\n");
  CHECK(both.loaded.config.enforced_schemes == std::vector<std::string>{"digest", "sasl"});
}

TEST_CASE("authentication that nobody could pass is refused") {
  const zookeeper_folder folder;
  CHECK(has(folder.complaint("enforce.auth.enabled=true"), "enforce.auth.schemes is missing"));
  CHECK(has(folder.complaint("enforce.auth.enabled=true\nenforce.auth.schemes=kerberos"),
            "zoo.cfg:4: enforce.auth.schemes"));
  const std::string sasl = "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n";
  CHECK(any_has(folder.load_more(sasl).remarks, "--set=sasl-users=FILE"));
}

TEST_CASE("a port with TLS whose files are not named is refused") {
  const zookeeper_folder folder;
  CHECK(has(folder.complaint("secureClientPort=2281\nssl.clientAuth=none"), "ssl.keyStore.location is missing"));
  const std::string usual = "secureClientPort=2281\nssl.keyStore.location=n.pem\n";
  CHECK(has(folder.complaint(usual), "ssl.trustStore.location is missing"));
  CHECK(has(folder.complaint(usual + "ssl.clientAuth=none\nssl.crl=true"),
            "does not check whether a certificate was revoked"));
  CHECK(has(folder.complaint(usual + "ssl.clientAuth=perhaps\nssl.trustStore.location=ca.pem"), "ssl.clientAuth: "));
  CHECK(folder.load_more(usual + "ssl.clientAuth=none").loaded.errors.empty());
}

TEST_CASE("what is wrong in a zoo.cfg is told with its place and its own name") {
  const zookeeper_folder folder;
  CHECK(has(folder.complaint("tickTime=fast"), "zoo.cfg:3: tickTime=fast: is not a whole number"));
  CHECK(has(folder.complaint("tickTime=1"), "zoo.cfg:3: tickTime: 'tick' must be a duration"));
  CHECK(has(folder.complaint(three_servers), "data/myid: cannot be read: No such file"));
  folder.write("data/myid", "one");
  CHECK(has(folder.complaint(three_servers), "must hold the number of this node's server line, has \"one\""));
  folder.write("data/myid", "7");
  CHECK(has(folder.complaint(three_servers), "lacks this node's own id 7"));
  folder.write("data/myid", "1");
  CHECK(has(folder.complaint("server.1=zoo1:2888"), "must have the form server.1=host:2888:3888"));
  CHECK(any_has(folder.load_more("peerType=observer\n" + std::string(three_servers)).remarks,
                "server.1 specifies the other role"));
  CHECK(has(folder.complaint("server.1=zoo1:2888:3888;2182"), "this node's server line, which has the port 2182"));
  CHECK(has(folder.complaint("dynamicConfigFile=none"), "none: cannot be read"));
  CHECK(has(folder.load("dataDir=data\n").loaded.errors.at(0), "clientPort is missing"));
  CHECK(has(folder.load("clientPort=1\n").loaded.errors.at(0), "dataDir is missing"));
  CHECK(has(folder.complaint("dataLogDir=C:\\users"), "zoo.cfg:3: dataLogDir=C:\\users: \\u needs four"));
}

TEST_CASE("a slip in a zoo.cfg that would change who gets in, or who is a member, is refused") {
  const zookeeper_folder folder;
  folder.write("data/myid", "1\n1\n");
  const std::string servers = three_servers;
  REQUIRE(folder.load_more(servers + "vendor.feature=on\nmaxClientCnxn=1\nmaxClientCnxns=1").loaded.errors.empty());
  CHECK(has(folder.complaint("sessionRequireClientSASLAuth=yes"), "neither true nor false"));
  CHECK(has(folder.complaint("sessionRequireClientSaslAuth=true"), "write sessionRequireClientSASLAuth, or remove it"));
  CHECK(has(folder.complaint(servers + "sever.4=zoo4:2888:3888"), "zoo.cfg:6: sever.4 is unknown"));
  CHECK(has(folder.complaint(servers + "zoo4=zoo4:2888:3888"), "write server.N"));
  CHECK(has(folder.complaint(servers + "wieght.2=0"), "write weight.N"));
  CHECK(has(folder.complaint(servers + "server.03=zoo4:2888:3888"), "another line has the id 3"));
  CHECK(has(folder.complaint(servers + "peerType=obsever"), "must be observer or participant"));
  CHECK(has(folder.complaint("standaloneEnabled=false"), "there is no server line"));
  CHECK(has(folder.complaint("clientPortAddress="), "the value is missing"));
  CHECK(has(folder.complaint("dynamicConfigFile="), "the value is missing"));
  CHECK(has(folder.complaint("secureClientPort=2281\nssl.keyStore.location=k\nssl.clientAuth=none\n"
                             "ssl.enabledProtocols=TLSv1.2,TLS1.3"),
            "ssl.enabledProtocols"));
  CHECK(any_has(folder.load_more("enforce.auth.schemes=sasl").remarks, "it needs enforce.auth.enabled=true"));
  folder.write("data/myid", "1\n2\n");
  CHECK(has(folder.complaint(servers), "has \"1 2\""));
}

TEST_CASE("a doubtful dataDir is used only if it has data") {
  const zookeeper_folder folder;
  for (const std::string name : {"~/zk", "\"zk\"", "zk # data", "zk ; data"}) {
    CHECK(has(folder.complaint("dataDir=" + name), "write the path out"));
    fs::create_directories(folder.path / name / "troupe");
    CHECK(folder.load_more("dataDir=" + name).loaded.config.data_dir == folder.path / name / "troupe");
  }
  CHECK(has(folder.complaint("dataDir=${DATA}"), "not expanded"));
  CHECK(folder.load_more("dataDir=b\xc3\xbcro").loaded.errors.empty());
  fs::create_directories(folder.path / latin1_to_utf8("b\xc3\xbcro") / "version-2");
  CHECK(has(folder.complaint("dataDir=b\xc3\xbcro"), "ZooKeeper reads this name as"));
}

TEST_CASE("the table has every key of ZooKeeper's guide") {
  const char* source = std::getenv("TROUPE_SOURCE");
  REQUIRE(source != nullptr);
  std::ifstream guide(fs::path(source) / "tests/server/config/zookeeper_guide_keys.txt");
  std::size_t count = 0;
  for (std::string key; std::getline(guide, key);) {
    if (key.starts_with('#')) continue;
    CHECK_MESSAGE(zoo::find_row(key) != nullptr, key);
    ++count;
  }
  CHECK(count > 200);
}

TEST_CASE("each key that the table calls honoured is translated") {
  const zookeeper_folder folder;
  folder.write("data/myid", "1");
  const auto everything_enabled =
      three_servers +
      std::string(
          "secureClientPort=2281\nsslQuorum=true\nssl.keyStore.location=k\nssl.trustStore.location=t\n"
          "ssl.quorum.keyStore.location=k\nssl.quorum.trustStore.location=t\nmetricsProvider.httpPort=7000\n"
          "metricsProvider.httpsPort=7001\nmetricsProvider.ssl.trustStore.location=t\n");
  for (const auto& row : zoo::key_rows()) {
    std::istringstream names{std::string(row.names)};
    for (std::string key; row.what == zoo::verdict::honoured && names >> key;) {
      if (key.ends_with('*')) key.back() = '1';
      const auto result = row.where == zoo::source::flag ? folder.load_more(everything_enabled, {key + "=1"})
                                                         : folder.load_more(everything_enabled + key + "=1");
      CHECK_FALSE_MESSAGE(any_has(result.remarks, key + " is ignored: it "), key);
    }
  }
}

TEST_CASE("a key counts only where ZooKeeper reads it, and zoo.cfg overrides a flag") {
  const zookeeper_folder folder;
  const auto dead = folder.load_more("java.security.krb5.conf=/k\nzookeeper.skipACL=yes\n",
                                     {"zookeeper.tickTime=10", "snapCount=1", "log4j.configuration=x"});
  REQUIRE(dead.loaded.errors.empty());
  CHECK(dead.remarks.size() == 4);
  CHECK(dead.loaded.config.kerberos_config.empty());
  CHECK_FALSE(dead.loaded.config.skips_acls);
  const auto live =
      folder.load_more("snapCount=5\n", {"zookeeper.snapCount=6", "jute.maxbuffer=0x7fffffff", "zookeeper.maxCnxns=9"});
  CHECK(live.loaded.config.snapshot_distance == 5);
  CHECK(live.loaded.config.max_request_bytes == 60U << 20);
  CHECK(live.loaded.config.max_connections == 9);
}

TEST_CASE("a server's line is read in all its forms") {
  const auto plain = parse_server_line("h:2888:3888");
  REQUIRE(plain);
  CHECK(plain->address.text() == "h:2888");
  CHECK(plain->client_port == 0);
  const auto full = parse_server_line("[fd00::1]:2888:3888:OBSERVER ; [::]:2181");
  REQUIRE(full);
  CHECK(full->address.text() == "[fd00::1]:2888");
  CHECK(full->observer);
  CHECK(full->client_host == "::");
  CHECK(full->client_port == 2181);
  const auto several = parse_server_line("a:1:2|b:3:4:observer;5");
  REQUIRE(several);
  CHECK(several->address.text() == "a:1");
  CHECK(several->observer);
  CHECK(several->rest == "b:3:4:observer");
  for (const auto* wrong : {"", "h", "h:1", "h:1:2:leader", "h:1:2;", "h:1:2;a:b", "h:0:2", "h:1:99999", "::1:1:2"})
    CHECK_FALSE_MESSAGE(parse_server_line(wrong), wrong);
}

TEST_CASE("properties are read as Java reads them") {
  const auto found = java_properties("a=1\n  b : two words  \n! no\nc 3\n#d=4\ne=1,\\\n   2\nf\\=g=\\\\\nh\n");
  REQUIRE(found.size() == 6);
  const auto check = [&](std::size_t i, const char* key, const char* value, int line) {
    CHECK(found[i].key == key);
    CHECK(found[i].value == value);
    CHECK(found[i].line == line);
  };
  check(0, "a", "1", 1);
  check(1, "b", "two words", 2);
  check(2, "c", "3", 4);
  check(3, "e", "1,2", 6);
  check(4, "f=g", "\\", 8);
  check(5, "h", "", 9);
  CHECK(java_properties("a=zo\\u00eb\\ud83d\\ude00").at(0).value == "zo\xc3\xab\xf0\x9f\x98\x80");
  CHECK(java_properties("a=B\xfcro").at(0).value == "B\xc3\xbcro");
  CHECK(java_properties("a=1\\ \nb=2").size() == 2);
}

}  // namespace
}  // namespace troupe
