#include "server/config/configuration.hpp"

#include <doctest/doctest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <fstream>
#include <sstream>
#include <utility>

#include "server/check/own_files.hpp"
#include "server/check/restart_check.hpp"
#include "server/check/service_user.hpp"

namespace troupe {
namespace {

namespace fs = std::filesystem;

configuration_result parse(const std::string& text) {
  node_actor_config caf;
  return parse_configuration(text, "node.conf", "/somewhere", caf);
}

/// The one error of a [troupe] group that has a data directory and these lines, from line 3 on.
std::string complaint(const std::string& lines) {
  const auto result = parse("[troupe]\ndata-dir = \"data\"\n" + lines + "\n");
  REQUIRE(result.errors.size() == 1);
  CHECK(result.errors[0].find('\n') == std::string::npos);
  return result.errors[0];
}

bool contains(const std::string& text, const std::string& part) { return text.find(part) != std::string::npos; }

struct temporary_directory {
  fs::path path;
  temporary_directory() {
    std::string name = (fs::temp_directory_path() / "troupe-XXXXXX").string();
    REQUIRE(::mkdtemp(name.data()) != nullptr);
    path = name;
  }
  ~temporary_directory() { fs::remove_all(path); }
};

const char* const three_members =
    "members = [\n  {id = 1, address = \"127.0.0.1:3181\"},  ; the first\n"
    "  {id = 3, address = \"[::1]:3183\", role = \"observer\", weight = 0},\n"
    "  {id = 2, address = \"h:3182\", weight = 7}\n]";

TEST_CASE("a file that says only where the data is gives a node alone with ZooKeeper's defaults") {
  const auto [c, errors] = parse("[troupe]\ndata-dir = \"data\"\n");
  REQUIRE(errors.empty());
  CHECK(c.data_dir == "/somewhere/data");
  CHECK(c.alone());
  CHECK(c.client_port == 2181);
  CHECK(c.tick_ms == 2000);
  CHECK(c.min_session_timeout_ms == 4000);
  CHECK(c.max_session_timeout_ms == 40000);
  CHECK(c.init_timeout_ms == 20000);
  CHECK(c.membership().members.size() == 1);
  CHECK_FALSE(c.peer_address);
}

TEST_CASE("session bounds that are not set follow the tick, those that are set stay") {
  const auto [c, errors] = parse("[troupe]\ndata-dir = \"/d\"\ntick = 100ms\nmax-session-timeout = 5s\n");
  REQUIRE(errors.empty());
  CHECK(c.min_session_timeout_ms == 200);
  CHECK(c.max_session_timeout_ms == 5000);
  CHECK(c.init_timeout_ms == 1000);
}

TEST_CASE("there is no actor port unless it is asked for, and it listens where the client port does") {
  CHECK(parse("[troupe]\ndata-dir = \"d\"\n").config.actor_port == 0);
  const auto one = parse("[troupe]\ndata-dir = \"d\"\nactor-port = 4181\nclient-address = \"h\"\n").config;
  CHECK(one.actor_port == 4181);
  CHECK(one.actor_address == "h");
  CHECK(parse("[troupe]\ndata-dir = \"d\"\nactor-address = \"::1\"\n").config.actor_address == "::1");
}

TEST_CASE("actors of one's own are read with what their types want to know, and printed so that it is read again") {
  const std::string lines =
      "actors = [{name = \"audit\", type = \"troupe.change-feed\", file = \"a \\\"b\\\".jsonl\", sync = \"never\"},\n"
      "  {name = \"other\", type = \"mine\", often = 2s, count = 7, loud = true}]\n";
  node_actor_config caf;
  const auto [c, errors] = parse("[troupe]\ndata-dir = \"d\"\n" + lines);
  REQUIRE(errors.empty());
  CHECK(c.directory == "/somewhere");
  std::ostringstream printed;
  print_configuration(printed, c, caf);
  const auto again = parse(printed.str());
  REQUIRE(again.errors.empty());
  for (const auto* actors : {&c.actors, &again.config.actors}) {
    REQUIRE(actors->size() == 2);
    const auto& audit = (*actors)[0];
    CHECK(audit.name == "audit");
    CHECK(audit.type == "troupe.change-feed");
    CHECK(audit.options.size() == 2);
    CHECK(audit.options.at("file").text == "a \"b\".jsonl");
    CHECK(audit.options.at("sync").text == "never");
    const auto& other = (*actors)[1];
    CHECK(other.options.at("often").text == "2s");
    CHECK(other.options.at("count").text == "7");
    CHECK(other.options.at("loud").text == "true");
  }
  CHECK(parse("[troupe]\ndata-dir = \"d\"\n").config.actors.empty());
}

TEST_CASE("actors that are not named, not of a type, or named alike are refused") {
  CHECK(contains(complaint("actors = \"audit\""), "'actors' must be a list of maps"));
  CHECK(contains(complaint("actors = [\"audit\"]"), "one entry is \"audit\""));
  CHECK(contains(complaint("actors = [{name = \"a\"}]"), "this entry is incomplete"));
  CHECK(contains(complaint("actors = [{type = \"a\"}]"), "this entry is incomplete"));
  CHECK(contains(complaint("actors = [{name = \"a b\", type = \"t\"}]"), "not \"a b\""));
  CHECK(contains(complaint("actors = [{name = 7, type = \"t\"}]"), "not 7"));
  CHECK(contains(complaint("actors = [{name = \"a\", type = \"t\"}, {name = \"a\", type = \"u\"}]"),
                 "\"a\" appears twice"));
}

TEST_CASE("members are read with their roles and weights, and our own address among them is where we listen") {
  const auto [c, errors] = parse("[troupe]\ndata-dir = \"d\"\nid = 2\n" + std::string(three_members) + "\n");
  REQUIRE(errors.empty());
  REQUIRE(c.members.size() == 3);
  CHECK(c.members[1].weight == 7);
  CHECK(c.members[2].observer);
  CHECK(c.members[2].address.host == "::1");
  CHECK(c.members[2].address.text() == "[::1]:3183");
  CHECK_FALSE(c.observer());
  REQUIRE(c.peer_address);
  CHECK(c.peer_address->text() == "h:3182");
}

TEST_CASE("an unknown key is refused with its line and the key that was probably meant") {
  const auto e = complaint("tik = 2s");
  CHECK(contains(e, "node.conf:3: unknown key 'tik' in group 'troupe'"));
  CHECK(contains(e, "did you mean 'tick'?"));
}

TEST_CASE("a duration may be given in days or weeks, with or without quotes") {
  for (const std::string week : {"7d", "1w", "\"7d\"", "\"1w\"", "\"168h\""}) {
    CAPTURE(week);
    const auto result = parse("[troupe]\ndata-dir = \"7d\"\nbackup = {to = \"/backups\", keep-for = " + week + "}\n");
    REQUIRE(result.errors.empty());
    CHECK(result.config.backup.keep_for_ms == 604'800'000);
    CHECK(result.config.data_dir.filename() == "7d");
  }
  for (const std::string wrong : {"", "7", "w", "1w2d", "1h 30min", "1month", "-1w", "99999w"}) {
    CAPTURE(wrong);
    CHECK(contains(complaint("backup = {to = \"/backups\", keep-for = \"" + wrong + "\"}"), "h, d or w"));
  }
}

TEST_CASE("a value of the wrong type is refused whatever the type of the key") {
  CHECK(contains(complaint("id = \"one\""), "'id' must be a whole number from 1 to 255 (found \"one\")"));
  CHECK(contains(complaint("id = 256"), "from 1 to 255"));
  CHECK(contains(complaint("client-port = 65536"), "'client-port' must be"));
  CHECK(contains(complaint("actor-port = 65536"), "'actor-port' must be a whole number from 0 to 65535"));
  CHECK(contains(complaint("actor-address = \"\""), "'actor-address' must be a name or an address"));
  CHECK(contains(complaint("tick = 2000"), "'tick' must be a duration"));
  CHECK(contains(complaint("tick = 1us"), "'tick' must be a duration in whole milliseconds"));
  CHECK(contains(complaint("ballast = \"yes\""), "'ballast' must be true or false"));
  CHECK(contains(complaint("ensemble = 7"), "'ensemble' must be a string"));
  CHECK(contains(complaint("min-free-space = 256"), "'min-free-space' must be a size"));
  CHECK(contains(complaint("min-free-space = \"99999999999999TiB\""), "'min-free-space' must be a size"));
  CHECK(contains(complaint("max-request-size = \"61MiB\""), "'max-request-size' must be a size"));
  CHECK(contains(complaint("four-letter-words = \"srvr\""), "'four-letter-words' must be a list"));
  CHECK(contains(complaint("super-digest = \"super:secret\""), "'super-digest' must be \"super:\" and the base64"));
  CHECK(contains(complaint("enforce-auth-schemes = [\"kerberos\"]"), "'enforce-auth-schemes' must be a list"));
  CHECK(contains(complaint("log-level = \"loud\""), "'log-level' must be \"trace\""));
  CHECK(contains(complaint("members = 3"), "'members' must be a list of maps"));
}

TEST_CASE("members that make no ensemble are refused") {
  CHECK(contains(complaint("members = [{id = 1}]"), "member 1 has none"));
  CHECK(contains(complaint("members = [{address = \"a:1\"}]"), "this entry has none"));
  CHECK(contains(complaint("members = [{id = 1, address = \"a\"}]"), "not \"a\""));
  CHECK(contains(complaint("members = [{id = 1, address = \"a:1\", rank = 1}]"), "'rank' is unknown"));
  CHECK(contains(complaint("members = [{id = 1, address = \"a:1\"}, {id = 1, address = \"b:1\"}]"), "1 appears twice"));
  CHECK(
      contains(complaint("members = [{id = 1, address = \"a:1\"}, {id = 2, address = \"a:1\"}]"), "a:1 appears twice"));
  CHECK(contains(complaint("members = [{id = 2, address = \"a:1\"}]"), "lacks this node's own id 1"));
  CHECK(contains(complaint("members = [{id = 1, address = \"a:1\", role = \"observer\"}]"), "no voter"));
  CHECK(contains(complaint("peer-address = \"127.0.0.1:3181\""), "'members' is missing"));
}

TEST_CASE("keys that contradict each other are refused") {
  CHECK(contains(complaint("min-session-timeout = 50s"), "must not exceed"));
  CHECK(contains(complaint("ping-interval = 4s"), "less than half of 'sync-timeout'"));
  CHECK(contains(complaint("peer-timeout = 1s"), "less than half of 'peer-timeout'"));
  CHECK(contains(complaint("client-port = 5\nactor-port = 5"), "clients and actor clients cannot share the address"));
  CHECK(contains(complaint("http-port = 5\nactor-port = 5\nactor-address = \"0.0.0.0\""), "give 'http-port' another"));
  CHECK(contains(complaint("metrics-port = 5\nmembers = [{id = 1, address = \"localhost:5\"}]"),
                 "metrics and peers cannot share"));
  CHECK(contains(complaint("actor-port = 5\nactor-address = \"a\"\n"
                           "members = [{id = 1, address = \"a:5\"}, {id = 2, address = \"b:1\"}]"),
                 "actor clients and peers cannot share the address a:5"));
}

TEST_CASE("a key that is set twice is refused, since CAF would silently take the first") {
  CHECK(
      contains(complaint("id = 1\nclient-port = 5\nid = 2"), "node.conf:5: 'troupe.id' is set twice; first on line 3"));
}

TEST_CASE("each of several errors gets a line of its own") {
  const auto result = parse("[troupe]\ntick = 1\nid = 0\nfoo = 1\n[bar]\nx = 1\n");
  CHECK(result.errors.size() == 4);
}

TEST_CASE("a missing data directory is named") {
  const auto result = parse("[troupe]\nid = 1\n");
  REQUIRE(result.errors.size() == 1);
  CHECK(contains(result.errors[0], "'data-dir' is missing"));
}

TEST_CASE("a syntax error is told with its line and its cause") {
  const std::pair<const char*, const char*> slips[] = {
      {"min-free-space = 50GiB", "need double quotes"},
      {"pid-file = /run/x", "need double quotes"},
      {"client-address = '0.0.0.0'", "need double quotes"},
      {"tick = 1s,", "remove the comma"},
      {"tick = 1min30s", "one whole number with one of the units"},
      {"tick = 5 seconds", "one whole number with one of the units"},
      {"max-connections = 20,000", "without commas"},
      {"backup = {to = \"b\", keep = 20,000}", "without commas"},
      {"console = yes\ntick = 1s", "true or false"},
      {"// tick = 1s", "a comment begins with ; or #"},
      {"tick = 1s // short", "a comment begins with ; or #"},
      {"tick: 1s", "'=' must follow the key 'tick'"},
      {"tick =", "the value is missing"},
      {"id = 1 tick = 1s", "one key per line"},
      {"id = 99999999999999999999", "overflow"},
      {"ensemble = \"a", "lacks its closing quote"},
      {"ensemble = \"a\\b\"", "single backslash"},
      {"members = [{id = 1 address = \"a:1\"}]", "a comma is missing"},
      {"plugins = [\"a\" \"b\"]", "a comma is missing"},
      {"members = [\n{id = 1, address = \"a:1\"},", "the list of 'members' is never closed"},
      {"members = [\n{id = 1, address = \"a:1\"}\ntick = 1s", "the list of 'members' is never closed"},
      {"plugins = [\"a\",\n[scheduler]", "the list of 'plugins' is never closed"},
      {"backup = {to = \"b\"\ntick = 1s", "a map of 'backup' is never closed"},
  };
  for (const auto& [lines, cause] : slips) {
    const auto message = complaint(lines);
    CHECK_MESSAGE((message.starts_with("node.conf:3: syntax error: ") && contains(message, cause)), lines, ": ",
                  message);
  }
}

TEST_CASE("a group or a value that CAF would drop in silence is refused") {
  CHECK(contains(complaint("[troupe]\nenforce-auth-schemes = [\"sasl\""), "node.conf:4: syntax error"));
  CHECK(contains(complaint("members = [{id = 1, address = \"a:1\", id = 2, address = \"b:1\"}]"),
                 "'troupe.members[1].id' is set twice"));
  CHECK(contains(complaint("id = 1\n[ troupe ]\nid = 2"), "node.conf:5: 'troupe.id' is set twice"));
  CHECK(contains(complaint("backup = {to = \"a\"}\n[troupe.backup]\nto = \"b\""), "'troupe.backup' is set twice"));
}

TEST_CASE("no error prints a password") {
  for (const auto* line :
       {"tls-key-password = 12345678", "tls-key-password = x12345678", "super-digest = \"super:12345678\""})
    CHECK_FALSE(contains(complaint(line), "12345678"));
  CHECK(contains(complaint("tls-key-password = 12345678"), "needs double quotes"));
  node_actor_config caf;
  const auto errors = parse_configuration("", "f", "/", caf, {"tls-key-password=\"12345678"}).errors;
  CHECK(contains(errors.at(0), "closing quote"));
  CHECK_FALSE(contains(errors.at(0), "12345678"));
}

TEST_CASE("a hint never names the key of another port") {
  CHECK(complaint("link-certificate = \"a\"").ends_with("; write 'peer-tls-certificate'"));
  CHECK(complaint("link-secret = \"a\"").ends_with("; write 'peer-secret'"));
  CHECK_FALSE(contains(complaint("node-certificate = \"a\""), "did you mean"));
}

TEST_CASE("a path that only a shell would expand is refused") {
  for (const std::string path : {"~/troupe", "~", "${DATA_DIR}", "/data/$HOST/a", "/data-$(POD)", "/data "}) {
    CAPTURE(path);
    CHECK(contains(parse("[troupe]\ndata-dir = \"" + path + "\"\n").errors.at(0),
                   "node.conf:2: 'data-dir' must be a path"));
    CHECK(contains(complaint("backup = {to = \"" + path + "\"}"), "'to' is a path"));
    CHECK(contains(complaint("plugins = [\"" + path + "\"]"), "each entry is a path"));
  }
  CHECK(parse("[troupe]\ndata-dir = \"/mnt/c$/a~\"\n").errors.empty());
}

TEST_CASE("the line of a syntax error is right in a file that begins with a comment or an empty line") {
  for (const std::string first : {"; comment\n", "# comment\r\n", "\n"})
    for (const auto* rest : {"[troupe]\ntick = = 1\n", "[troupe]\ntick = 1y\n"})
      CHECK(contains(parse(first + rest).errors.at(0), "node.conf:3: syntax error"));
}

TEST_CASE("a comment begins with ; or #, on a line of its own or behind a value, but not within quotes") {
  const auto [c, errors] = parse(
      "# hello \"there\n[troupe] # the group\ndata-dir = \"d#1;2\" # it's here\n"
      "members = [ # all\n  {id = 1, address = \"a:1\"}, # first\n  {id = 2, address = \"b:1\"} ; last\n]\n#end");
  REQUIRE(errors.empty());
  CHECK(c.data_dir == "/somewhere/d#1;2");
  CHECK(c.members.size() == 2);
}

TEST_CASE("true and false may be spelled with capitals, and blanks may be those of a word processor") {
  const auto [c, errors] = parse("[troupe]\ndata-dir\xc2\xa0= \"True\xc2\xa0\"\nballast = FALSE\n");
  REQUIRE(errors == std::vector<std::string>{});
  CHECK(c.data_dir == "/somewhere/True\xc2\xa0");
  CHECK_FALSE(c.ballast);
}

TEST_CASE("a file says the same with any line ends, and with a byte-order mark of UTF-8 or UTF-16") {
  const std::string text = "[troupe]\ndata-dir = \"d\"\nensemble = \"B\xc3\xbcro\"\n";
  const auto check = [](const std::string& bytes) {
    const auto [c, errors] = parse(bytes);
    CHECK(errors == std::vector<std::string>{});
    CHECK(c.data_dir == "/somewhere/d");
    CHECK(c.ensemble == "B\xc3\xbcro");
  };
  const auto with_line_ends = [&](const std::string& end) {
    std::string result;
    for (const char letter : text) result += letter == '\n' ? end : std::string(1, letter);
    return result;
  };
  check(with_line_ends("\r\n"));
  check(with_line_ends("\r"));
  check("\xef\xbb\xbf" + text);
  std::string latin = text;
  latin.replace(latin.find("\xc3\xbc"), 2, "\xfc");  // the same numbers in UTF-16
  std::string little;
  std::string big;
  for (const char letter : latin) {
    little += {letter, '\0'};
    big += {'\0', letter};
  }
  check("\xff\xfe" + little);
  check("\xfe\xff" + big);
}

TEST_CASE("leading zeros do not make a number octal") {
  const auto [c, errors] = parse(
      "[troupe]\ndata-dir = \"010\"\nid = 0100\npeer-heartbeat = 0100ms\npeer-timeout = \"09s\"\n"
      "backup = {to = \"b\", keep = 010, every-transactions = 00}\n");
  REQUIRE(errors == std::vector<std::string>{});
  CHECK(c.data_dir == "/somewhere/010");
  CHECK(c.id == 100);
  CHECK(c.link_heartbeat_ms == 100);
  CHECK(c.link_timeout_ms == 9'000);
  CHECK(c.backup.keep == 10);
}

TEST_CASE("text of a Windows code page is named as such where it would become a name, and let be in comments") {
  CHECK(contains(complaint("tick = 1s\nensemble = \"B\xfcro\""), "node.conf:4: has letters that are not UTF-8"));
  CHECK(contains(complaint("ensemble = \"B\xfcro\""), "cp1252"));
  CHECK(parse("[troupe]\ndata-dir = \"d\" ; f\xfcr uns\n").errors.empty());
}

TEST_CASE("CAF's own groups work beside ours and are checked as strictly") {
  node_actor_config caf;
  const auto good = parse_configuration("[troupe]\ndata-dir=\"d\"\n[scheduler]\nmax-threads = 3\n", "f", "/", caf);
  REQUIRE(good.errors.empty());
  CHECK(caf::get_or(caf, "scheduler.max-threads", std::int64_t{0}) == 3);
  CHECK(caf::get_or(caf, "scheduler.policy", caf::atom("none")) == caf::atom("sharing"));

  CHECK(contains(complaint("[scheduler]\nmax-threads = \"3\""), "'scheduler.max-threads' must be a whole number"));
  CHECK(contains(complaint("[scheduler]\nmax-threads = 0"), "from 1 to 1024"));
  CHECK(contains(complaint("[scheduler]\nmax-thread = 3"), "did you mean 'max-threads'?"));
  CHECK(contains(complaint("[scheduler]\npolicy = 'lazy'"), "must be 'sharing' or 'stealing'"));
  CHECK(contains(complaint("[sheduler]\nx = 1"), "unknown group 'sheduler'; did you mean 'scheduler'?"));
}

TEST_CASE("the configuration that is printed reads back as the same configuration") {
  node_actor_config caf;
  const auto text = "[troupe]\nid = 2\ndata-dir = \"/a \\\"b\\\"\"\ntick = 1500ms\nmap-size = \"1GiB\"\n" +
                    std::string(three_members) + "\n[scheduler]\nmax-threads = 3\n";
  const auto first = parse_configuration(text, "f", "/", caf);
  REQUIRE(first.errors.empty());
  std::ostringstream once, twice;
  print_configuration(once, first.config, caf);
  node_actor_config again;
  const auto second = parse_configuration(once.str(), "printed", "/", again);
  CHECK(second.errors == std::vector<std::string>{});
  print_configuration(twice, second.config, again);
  CHECK(once.str() == twice.str());
  CHECK(contains(once.str(), "tick = 1500ms\n"));
  CHECK(contains(once.str(), "data-dir = \"/a \\\"b\\\"\"\n"));
  CHECK(contains(once.str(), "max-threads = 3\n"));
}

TEST_CASE("relative paths are relative to the file's directory, also in lists, maps and derived keys") {
  const auto [c, errors] = parse(
      "[troupe]\ndata-dir = \"d\"\ntls-certificate = \"a.pem\"\nplugins = [\"../p.so\"]\naudit = \"log\"\n"
      "backup = {to = \"b\", key-file = \"/k\"}\n");
  REQUIRE(errors.empty());
  CHECK(c.tls.key == "/somewhere/a.pem");
  CHECK(c.plugins == std::vector<fs::path>{"/p.so"});
  CHECK(c.backup.to == "/somewhere/b");
  CHECK(c.backup.key_file == "/k");
  CHECK(c.audit_file == "log");
  CHECK(c.pid_file.empty());
}

TEST_CASE("the keys of backup are checked like the keys of the node") {
  CHECK(contains(complaint("backup = {to = \"b\", keep = 0}"), "a map whose 'keep' is a whole number from 1"));
  CHECK(contains(complaint("backup = {to = \"b\", evry = 1h}"), "'evry' is unknown"));
  CHECK(contains(complaint("backup = {put = \"cp\"}"), "either `to` or all of the commands"));
}

TEST_CASE("the backup process gets the node's backup settings unchanged") {
  backup_config sent;
  sent.put = "cp %p '/a b'/%f; echo \"\\\" # {x = [1]}\n";
  sent.get = " B\xc3\xbcro ";
  sent.list = "true";
  sent.remove = "7";
  sent.log_every_ms = 150;
  sent.keep = 3;
  const auto received = parse_backup(print_backup(sent));
  CHECK(received.put == sent.put);
  CHECK(received.get == sent.get);
  CHECK(print_backup(received) == print_backup(sent));
  CHECK_THROWS_AS(parse_backup("{to = "), std::invalid_argument);
}

TEST_CASE("a file that is not there is an error that names it") {
  node_actor_config caf;
  const auto result = load_configuration("/nonexistent/node.conf", caf);
  REQUIRE(result.errors.size() == 1);
  CHECK(contains(result.errors[0], "/nonexistent/node.conf: cannot be read: No such file"));
}

TEST_CASE("the check before a start names a port that is taken, and leaves nothing behind") {
  const int fd = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  REQUIRE(::bind(fd, reinterpret_cast<sockaddr*>(&address), size) == 0);
  REQUIRE(::listen(fd, 1) == 0);
  REQUIRE(::getsockname(fd, reinterpret_cast<sockaddr*>(&address), &size) == 0);
  temporary_directory temporary;
  node_config c;
  c.data_dir = temporary.path / "a" / "b";
  c.client_port = ntohs(address.sin_port);
  const auto errors = actors::start_obstacles(c, 0);
  REQUIRE(errors.size() == 1);
  CHECK(contains(errors[0], "127.0.0.1:" + std::to_string(c.client_port) + " ('client-port') is in use"));
  CHECK(fs::is_empty(temporary.path));

  c.actor_address = c.client_address, c.actor_port = std::exchange(c.client_port, 0);
  const auto other = actors::start_obstacles(c, 0);
  REQUIRE(other.size() == 1);
  CHECK(contains(other[0], std::to_string(c.actor_port) + " ('actor-port') is in use"));

  ::close(fd);
  CHECK(actors::start_obstacles(c, 0).empty());
  CHECK(fs::is_empty(temporary.path));
}

TEST_CASE(
    "the check before a start refuses a directory with ZooKeeper's own data, and names the way to bring them over") {
  temporary_directory temporary;
  node_config c;
  c.client_port = 0;  // any
  c.data_dir = temporary.path / "zookeeper";
  fs::create_directories(c.data_dir / "version-2");
  std::ofstream(c.data_dir / "version-2" / "log.100000001") << "ZKLG";
  for (const auto& directory : {c.data_dir, c.data_dir / "version-2"}) {
    c.data_dir = directory;
    const auto errors = actors::start_obstacles(c, 0);
    REQUIRE(errors.size() == 1);
    CHECK(contains(errors[0], "troupe import --zookeeper=" + (temporary.path / "zookeeper").string() + " "));
  }
  std::ofstream(c.data_dir / "identity") << "a node has served from here already";
  CHECK(actors::start_obstacles(c, 0).empty());
}

TEST_CASE("root runs the restart check as another user, and is root again afterwards" *
          doctest::skip(::geteuid() != 0)) {
  temporary_directory temporary;
  fs::permissions(temporary.path, fs::perms::others_exec, fs::perm_options::add);
  configuration_result loaded;
  loaded.config.data_dir = temporary.path / "data";
  loaded.config.client_port = 0;
  const auto load = [&] { return loaded; };
  const auto user = actors::find_user("nobody");
  REQUIRE(user);
  const auto directory = fs::current_path();
  const auto check = [&](const actors::check_options& options) {
    const actors::acting_as acting(*user);
    return actors::check_restart(load, options);
  };
  const auto errors = check({}).errors;
  REQUIRE(errors.size() == 1);
  CHECK(contains(errors[0], "cannot be created or written: Permission denied"));
  CHECK(check({.creates_data_dir = true}).errors == std::vector<std::string>{});
  // The user must still be able to reach the directory that root will create.
  fs::permissions(temporary.path, fs::perms::owner_all);
  CHECK_FALSE(check({.creates_data_dir = true}).passes());
  CHECK(::geteuid() == 0);
  CHECK(fs::current_path() == directory);
  CHECK(fs::is_empty(temporary.path));
}

TEST_CASE("the check before a start names a data directory that cannot be made, and every other problem too") {
  temporary_directory temporary;
  std::ofstream(temporary.path / "file") << "x";
  node_config c;
  c.client_address = "no-such-host.invalid";
  c.data_dir = temporary.path / "file" / "data";
  const auto errors = actors::start_obstacles(c, 0);
  REQUIRE(errors.size() == 2);
  CHECK(contains(errors[0], "no-such-host.invalid"));
  CHECK(contains(errors[1], "cannot be created or written: Not a directory"));

  c.client_address = "127.0.0.1";
  c.client_port = 0;  // any
  c.data_dir = temporary.path / "file";
  CHECK(actors::start_obstacles(c, 0) ==
        std::vector<std::string>{"the data directory " + c.data_dir.string() + " is not a directory"});
}

}  // namespace
}  // namespace troupe
