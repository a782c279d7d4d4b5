// JAAS files as Java reads them, and the identities of Kerberos principals.

#include "server/config/jaas.hpp"

#include <doctest/doctest.h>
#include <unistd.h>

#include <fstream>

#include "server/config/credentials.hpp"

using namespace troupe;

TEST_CASE("the users of the section Server are taken, whatever else the file has") {
  const auto found = parse_jaas(
      "/* ours */\nClient { x required user_no=\"a\"; };\n"
      "Server {\n  org.apache.zookeeper.server.auth.DigestLoginModule required  /* all */ / all of them\n"
      "    user_ann=\"her \\\"password\\\"\"\n    // user_old=\"x\"\n    user_bob = \"\";\n};\nQuorumServer { x "
      "required "
      "user_q=\"q\"; };",
      "jaas.conf", "Server");
  CHECK(found.users() == tree::sasl_users{{"ann", "her \"password\""}, {"bob", ""}});
}

TEST_CASE("a JAAS file has Java's quoted keys, escapes and properties, and the last value of an option applies") {
  const auto found = parse_jaas(
      R"(Server { x required "user_eve@x"="a\tb\101\351" user_bob="{" user_ann="old" user_ann="${pw}${/}$"; };)", "f",
      "Server", {{"pw", "new"}, {"other", "unused"}});
  CHECK(found.users() == tree::sasl_users{{"ann", "new/$"}, {"bob", "{"}, {"eve@x", "a\tbA\xc3\xa9"}});
  CHECK(found.used_properties == system_properties{{"pw", "new"}});
  CHECK_THROWS_WITH(parse_jaas("Server { x required user_ann=\"${pw}\"; };", "f", "Server"),
                    doctest::Contains("f: user_ann refers to the undefined property ${pw}"));
  CHECK_THROWS_WITH(parse_jaas("Server {\n x required user_ann=\"a; };", "f", "Server"),
                    doctest::Contains("f:2: the string"));
}

TEST_CASE("a slip in a JAAS file is refused with its line and its cause, and without a word of the file") {
  const std::string start = "Server {\n x required\n user_ann=\"first\"\n";
  const std::pair<const char*, const char*> slips[] = {
      {";user_bob=\"secret\";\n};", "a comment begins with //"},
      {"#user_bob=\"secret\"\n;};", "write // instead"},
      {"user_super=\n user_bob=\"secret\";};", "expected a value after ="},
      {"user_bob=my secret;};", "double quotes"},
      {"user_bob='secret';};", "double quotes"},
      {"user_bob=1secret;};", "double quotes"},
      {"user_bob=a/secret\n;};", "double quotes"},
      {"user_bob=/secret\n x;};", "double quotes"},
      {"user_bob=\"secret\n;};", "closing quote"},
      {"user_bob=\"secret\"\n};", "; after the last option"},
      {"user_bob=\"secret\xfc\";};", "not UTF-8"},
      {"\xc2\xa0user_bob=\"secret\";};", "no-break space"},
      {"user_bob=\"${empty}\";};", "is empty"},
      {";}; Server { x required user_bob=\"secret\"; };", "the same name"},
      {";}; /* Client { };", "closing */"},
  };
  for (const auto& [rest, cause] : slips) {
    CAPTURE(rest);
    std::string message;
    try {
      parse_jaas(start + rest, "f", "Server", {{"empty", ""}});
    } catch (const std::runtime_error& e) {
      message = e.what();
    }
    CHECK_MESSAGE((message.starts_with("f:4: ") && message.contains(cause) && !message.contains("secret")), message);
  }
  CHECK(parse_jaas(start + "/user_bob=\"second\"\n;};", "f", "Server").users() == tree::sasl_users{{"ann", "first"}});
}

TEST_CASE("a file of users that names none, or one without a password, is refused with the reason") {
  node_config config;
  config.sasl_users = std::filesystem::temp_directory_path() / ("troupe-jaas-" + std::to_string(::getpid()));
  for (const auto* text : {"", "Client { x required user_ann=\"x\"; };", "Server { x required; };"}) {
    std::ofstream(config.sasl_users) << text;
    CHECK_THROWS_WITH(sasl_credentials_of(config), doctest::Contains("names no user: its section Server"));
  }
  std::ofstream(config.sasl_users) << R"(Server { x required user_ann="x" user_super=""; };)";
  CHECK_THROWS_WITH(sasl_credentials_of(config), doctest::Contains("the password of the user super is empty"));
  std::filesystem::remove(config.sasl_users);
  CHECK_THROWS_WITH(sasl_credentials_of(config), doctest::Contains("cannot be read"));
}

TEST_CASE("a principal keeps its whole name unless a rule shortens it") {
  const kerberos::identity_rules rules(
      {"RULE:[1:$1@$0](.*@B)s/@.*// RULE:[2:$2](.*)s/o/0/g RULE:[1:$1@$0](.*@C) DEFAULT", true, true}, "A");
  CHECK(rules.identity_of("ann@A") == "ann");
  CHECK(rules.identity_of("bob@B") == "bob");
  CHECK(rules.identity_of("zk/foo@X") == "f00");
  CHECK(rules.identity_of("ann@FOREIGN") == "ann@FOREIGN");
  CHECK(rules.identity_of("ann@C") == "ann@C");
  CHECK(rules.identity_of("ann/b/c@A") == "ann/b/c@A");
  CHECK(rules.identity_of("ann\\/b@A") == "ann\\/b@A");
  for (const auto* wrong : {"RULE:[1:$2]", "RULE:[1:$]", "RULE:[1:$1](*)", "RULE:[1:$1]s/a/$1/", "DEFAULT x"})
    CHECK_THROWS_WITH(kerberos::identity_rules({wrong, false, false}, "A"), doctest::Contains("invalid auth_to_local"));
}

TEST_CASE("character classes and group numbers are read as Java reads them") {
  const auto shortened = [](const std::string& rule) {
    return kerberos::identity_rules({"RULE:[1:$1]" + rule, true, true}, "A").identity_of("hbase@B");
  };
  for (const std::string fits : {"[a-z&&[^x]]+", "[a-z[0-9]]+", R"([\w-.]+)", R"(\p{Alnum}+)",
                                 R"([\P{Digit}&&\p{IsL}]+)", R"([]\Qh-\Ea-s-]+)", R"(\x68\0142ase)", R"(\p{Alpha}{5})"})
    CHECK_MESSAGE(shortened("(" + fits + ")") == "hbase", fits);
  for (const std::string other : {"[a-z&&[^b]]+", "[^x[h]]+", R"([\Qa-z\E]+)", R"(\p{Upper}+)"})
    CHECK_MESSAGE(shortened("(" + other + ")") == "hbase@B", other);
  CHECK(shortened("s/(h)base/$10/") == "h0");
  CHECK_THROWS_WITH(shortened("([a[b])"), doctest::Contains("closing"));
  CHECK_THROWS_WITH(shortened("([[:alpha:]]{5})"), doctest::Contains(R"(write \p{Alpha})"));
  CHECK_THROWS_WITH(shortened("s/h/$&x/"), doctest::Contains("write $0"));
  CHECK(shortened("s/h/$0x/") == "hxbase");
}

TEST_CASE("the rules have Java's regular expressions") {
  const kerberos::identity_rules rules(
      {R"x(RULE:[2:$1@$0](.*@\QA.TEST\E)s/@\QA.TEST\E$// RULE:[1:$1](a|a\p{L}++)s/(?i)A(.*)/$1\$/)x", true, true}, "B");
  CHECK(rules.identity_of("hbase/h1@A.TEST") == "hbase");
  CHECK(rules.identity_of("hbase/h1@AxTEST") == "hbase/h1@AxTEST");
  CHECK(rules.identity_of("ann@B") == "nn$");
  CHECK(rules.identity_of("a\xff@B") == "a\xff@B");
}
