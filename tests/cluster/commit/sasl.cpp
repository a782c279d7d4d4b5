// SASL DIGEST-MD5: what a client proves before it is who it says.

#include "cluster/tree/digest_md5.hpp"
#include "harness.hpp"

using namespace troupe;
using namespace troupe::test;

namespace {

const tree::sasl_users users{{"ann", "pass word"}, {"j\xc3\xbcrg", "geh\xc3\xa9im"}, {"root", "x"}};

/// As a client with this password sends it; the proofs were computed by another implementation.
std::string response(std::string_view user, std::string_view proof, std::string_view more = "") {
  return "charset=utf-8,username=\"" + std::string(user) +
         "\",realm=\"zk-sasl-md5\",nonce=\"N1\",nc=00000001,cnonce=\"C1\",digest-uri=\"zookeeper/zk-sasl-md5\"," +
         "maxbuf=65536,response=" + std::string(proof) + ",qop=auth" + std::string(more);
}

struct sasl_fixture {
  ensemble e;
  client c;
  static commit::settings with(std::vector<std::string> enforced) {
    commit::settings s;
    s.users = users;
    s.nonce_secret = "secret";
    s.enforced_schemes = std::move(enforced);
    return s;
  }
  explicit sasl_fixture(std::vector<std::string> enforced = {}) : e(1, with(std::move(enforced))), c(e) { c.connect(); }
  seen token(std::string_view t) { return c.call(op::sasl, body().str(t)); }
};

}  // namespace

TEST_CASE("who proves the password of a user is that user, and gets our proof") {
  const auto ann =
      tree::check_digest_md5(response("ann", "85c79f88fd1e3e70880908fad0915f07", ",authzid=\"ann\""), "N1", users);
  REQUIRE(ann);
  CHECK(ann->user == "ann");
  CHECK(ann->proof == "rspauth=83c65c5ab28cd1d1f3dcfefddf63d01a");
  // Hashed as ISO 8859-1, since it can be.
  CHECK(tree::check_digest_md5(response("j\xc3\xbcrg", "b60c605029816f0aaf6801e2b60ec1eb"), "N1", users));
}

TEST_CASE("a response that proves nothing, or something else, is refused") {
  const std::string right = "85c79f88fd1e3e70880908fad0915f07";
  const auto refused = [](const std::string& text, std::string_view nonce = "N1") {
    return !tree::check_digest_md5(text, nonce, users);
  };
  const auto good = response("ann", right, ",authzid=\"ann\"");
  CHECK_FALSE(refused(good));
  CHECK(refused(good, "N2"));
  CHECK(refused(response("bob", right, ",authzid=\"ann\"")));
  CHECK(refused(response("ann", right)));
  CHECK(refused(good + ",authzid=\"root\""));
  CHECK(refused(""));
  for (std::size_t size = 0; size < good.size(); ++size) CHECK(refused(good.substr(0, size)));
}

TEST_CASE("an exchange begins with a challenge that never comes again") {
  sasl_fixture f;
  const auto first = std::string(f.token("").rest().buffer());
  CHECK(first.find("realm=\"zk-sasl-md5\",nonce=\"") == 0);
  client other(f.e);
  other.connect();
  CHECK(other.call(op::sasl, body().str("")).rest().buffer() != first);
}

TEST_CASE("a failed exchange costs the connection, with a code that says whether it was required") {
  for (auto [enforced, code] : {std::pair{std::vector<std::string>{}, err::auth_failed},
                                {std::vector<std::string>{"sasl"}, static_cast<err>(-124)}}) {
    sasl_fixture f(enforced);
    f.token("");
    CHECK(f.token(response("ann", "wrong")).error() == code);
    CHECK(f.c.ended());
  }
}

TEST_CASE("a node without SASL's users answers a null token, as ZooKeeper, and its client goes on without") {
  ensemble e;
  client c(e);
  c.connect();
  const auto reply = c.call(op::sasl, body().str(""));
  auto r = reply.rest();
  CHECK(r.i32() == -1);
  CHECK(c.call(op::exists, path_watch("/")).error() == err::ok);
}

TEST_CASE("an ACL may name users of SASL") {
  ensemble e;
  client c(e);
  c.connect();
  const zk::acl_list anns = {{zk::perm::all, {"sasl", "ann"}}};
  CHECK(c.call(op::create, create_body("/a", "", 0, anns)).error() == err::ok);
  CHECK(c.call(op::get_data, path_watch("/a")).error() == err::no_auth);
  CHECK(c.call(op::create, create_body("/b", "", 0, {{zk::perm::all, {"sasl", ""}}})).error() == err::invalid_acl);
}

namespace {

/// The test plays the Kerberos acceptor.
struct kerberos_fixture {
  ensemble e;
  client c;
  static commit::settings with_kerberos(bool allows_failed) {
    commit::settings s;
    s.accepts_kerberos = true;
    s.allows_failed_sasl = allows_failed;
    return s;
  }
  explicit kerberos_fixture(bool allows_failed = false) : e(1, with_kerberos(allows_failed)), c(e) { c.connect(); }
  void finish(std::size_t step, const std::string& identity) {
    auto result = e.kerberos_steps.at(step);
    result.identity = identity;
    e.kerberos_result(1, std::move(result));
  }
  std::vector<err> errors_since(std::size_t begin) {
    std::vector<err> errors;
    for (auto i = begin; i < e.streams[1].size(); ++i)
      if (e.streams[1][i].what == seen::kind::reply) errors.push_back(e.streams[1][i].error());
    return errors;
  }
};

const std::string ticket = "\x60 ticket";

}  // namespace

TEST_CASE("requests after a Kerberos token wait for the acceptor, and then have the new identity") {
  kerberos_fixture f;
  REQUIRE(f.c.call(op::create, create_body("/a", "", 0, {{zk::perm::all, {"sasl", "ann@R"}}})).error() == err::ok);
  const auto begin = f.e.streams[1].size();
  f.c.send(op::sasl, body().str(ticket));
  f.c.send(op::get_data, path_watch("/a"));
  CHECK(f.errors_since(begin).empty());
  f.finish(0, "ann@R");
  CHECK(f.errors_since(begin) == std::vector{err::ok, err::ok});
}

TEST_CASE("a failed Kerberos login closes the connection, unless failed clients are allowed") {
  for (const bool allows_failed : {false, true}) {
    kerberos_fixture f(allows_failed);
    f.c.send(op::sasl, body().str(ticket));
    f.finish(0, "");
    CHECK(f.c.ended() == !allows_failed);
  }
}

TEST_CASE("the Kerberos tokens that wait are limited, also those of clients that have left") {
  kerberos_fixture f;
  const auto large = ticket + std::string((126 << 10) - ticket.size(), 'x');
  const auto log_in_and_leave = [&] {
    client one(f.e);
    one.connect();
    one.send(op::sasl, body().str(large));
    f.e.item(1, request_batch::kind::closed, f.e.next_conn - 1, "");
  };
  for (int i = 0; i < 257; ++i) log_in_and_leave();
  CHECK(f.e.kerberos_steps.size() == 256);
  f.finish(0, "ann@R");
  log_in_and_leave();
  CHECK(f.e.kerberos_steps.size() == 257);
}
