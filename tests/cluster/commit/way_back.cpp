// The hold of `troupe migrate back`, as clients and the command see it.

#include "cluster/commit/way_back_order.hpp"
#include "cluster/tree/operator_login.hpp"
#include "harness.hpp"

using namespace troupe;
using namespace troupe::test;

namespace {

using order_kind = commit::way_back_order::kind;

struct held_ensemble {
  ensemble e{2, {.operator_tokens = {"token"}}};
  client c{e, 2};

  explicit held_ensemble(level_t level = known_level) {
    e.allow_level(level);
    c.connect().call(op::create, create_body("/lock", "", 1));
  }
  std::string send_order(commit::way_back_order given, std::string_view scheme, std::string_view secret) {
    given.scheme = scheme;
    given.secret = secret;
    client command(e, 2);
    command.frame(encode(given));
    return command.take().value().frame;
  }
  commit::way_back_answer order(const commit::way_back_order& given, const char* token = "token") {
    const auto proof = tree::operator_proof(token, send_order(given, tree::challenge_scheme, tree::challenge_request));
    return commit::decode_way_back_answer(send_order(given, "operator", proof.value())).value();
  }
  tree::hold hold(std::uint64_t run = 1) {
    order({.what = order_kind::hold, .run = run, .servers = "zk:2181"});
    e.commit();
    return order({}).hold.value();
  }
  void end(order_kind how, zxid_t zxid) {
    order({.what = how, .zxid = zxid});
    e.commit();
    e.take_turn(2);
    e.commit();
  }
};

}  // namespace

TEST_CASE_FIXTURE(held_ensemble, "during a hold reads and pings are answered, and a write waits for the cancel") {
  const auto held = hold();
  CHECK(c.call(op::sync, body().str("/")).error() == err::ok);
  CHECK(c.call(op::exists, path_watch("/lock")).error() == err::ok);
  const auto xid = c.send(op::create, create_body("/a"));
  CHECK(e.in_flight() == 0);
  c.send(op::ping, "", zk::xid_ping);
  CHECK(c.take().value().xid() == zk::xid_ping);
  end(order_kind::cancel, held.changed);
  CHECK(c.take().value().xid() == xid);
  CHECK(e.db().find("/a") != nullptr);
}

TEST_CASE_FIXTURE(held_ensemble,
                  "a write that is in flight when the hold begins is not applied, and keeps its session") {
  order({.what = order_kind::hold, .run = 1, .servers = "zk:2181"});
  c.send(op::create, create_body("/a"));
  e.commit();
  CHECK(c.ended());
  CHECK(e.db().find("/a") == nullptr);
  client again(e);
  again.ask_again(c.session);
  e.commit();
  CHECK(again.take_session());
}

TEST_CASE_FIXTURE(held_ensemble, "during a hold no session begins or expires, also under the next leader") {
  const auto held = hold();
  e.role(1, commit::role::looking);
  e.role(1, commit::role::leading);
  client stranger(e);
  stranger.ask_session();
  e.expire(c.session);
  e.commit();
  CHECK(stranger.ended());
  CHECK_FALSE(stranger.take().has_value());
  CHECK(e.db().zxid() == held.changed);
}

TEST_CASE("the feature level does not rise during a hold, and not by its cancel") {
  held_ensemble at_base(base_level);
  const auto held = at_base.hold();
  at_base.e.raise_level(known_level);
  at_base.e.commit();
  CHECK(at_base.e.db().zxid() == held.changed);
  at_base.end(order_kind::cancel, held.changed);
  CHECK(at_base.e.db().level() == base_level);
}

TEST_CASE_FIXTURE(held_ensemble, "a client that closes its session during a hold does not wait") {
  hold();
  SUBCASE("at once") {}
  SUBCASE("after a write") { c.send(op::create, create_body("/a")); }
  c.send(op::close_session);
  e.commit();
  CHECK(c.ended());
  CHECK(e.db().find("/lock") != nullptr);
}

TEST_CASE_FIXTURE(held_ensemble, "a cancel or release that arrives late changes nothing") {
  const auto first = hold(1);
  const auto taken_over = hold(2);
  CHECK(taken_over.export_epoch == first.export_epoch);
  end(order_kind::cancel, first.changed);
  REQUIRE(order({}).hold.has_value());
  end(order_kind::cancel, taken_over.changed);
  CHECK(hold(3).export_epoch / tree::epochs_per_export != first.export_epoch / tree::epochs_per_export);
  end(order_kind::release, first.began);
  CHECK_FALSE(order({}).hold.value().has_returned);
}

TEST_CASE_FIXTURE(held_ensemble, "a later export has a higher epoch at any time of day, and its zxid fits a double") {
  CHECK_FALSE(tree::epoch_after_holds(e.db(), 1).has_value());
  epoch_t earlier = epoch_of(e.db().zxid());
  for (std::uint64_t run = 1; run <= 450; ++run) {
    e.now_ms += 37;
    const auto held = hold(run);
    REQUIRE(held.export_epoch >= earlier + tree::epochs_per_export);
    end(order_kind::cancel, held.changed);
    earlier = tree::epoch_after_holds(e.db(), epoch_of(held.began)).value();
    REQUIRE(earlier >= held.export_epoch + tree::epochs_per_export);
  }
  CHECK(make_zxid(earlier, 0) < (zxid_t{1} << 53));
}

TEST_CASE("the exports of two ensembles with the same history have different epochs") {
  held_ensemble rehearsal;
  held_ensemble production;
  ++production.e.now_ms;
  CHECK(production.hold().export_epoch >= rehearsal.hold().export_epoch + tree::epochs_per_export);
}

TEST_CASE_FIXTURE(held_ensemble, "the release disconnects the clients for good") {
  end(order_kind::release, hold().began);
  CHECK(c.ended());
  end(order_kind::cancel, order({}).hold.value().changed);
  CHECK(hold(2).has_returned);
  client again(e);
  again.ask_again(c.session);
  e.commit();
  CHECK(again.ended());
  CHECK_FALSE(again.take().has_value());
}

TEST_CASE_FIXTURE(held_ensemble, "the release answers a read of the members that waits behind a write") {
  const auto held = hold();
  const auto write = c.send(op::create, create_body("/a"));
  const auto read = c.send(op::get_data, path_watch("/zookeeper/config"));
  end(order_kind::release, held.began);
  const auto failed = c.take().value();
  CHECK(failed.xid() == write);
  CHECK(static_cast<int>(failed.error()) == -4);
  const auto answered = c.take().value();
  CHECK(answered.xid() == read);
  CHECK(answered.error() == err::ok);
  CHECK(c.ended());
}

TEST_CASE_FIXTURE(held_ensemble, "only a superuser's order begins a hold") {
  CHECK_FALSE(order({.what = order_kind::hold, .run = 1, .servers = "zk:2181"}, "wrong").refusal.empty());
  CHECK(c.call(op::create, create_body(tree::hold_path, "holding 1 zk:2181")).error() == err::bad_arguments);
  c.send(commit::way_back_op, encode(commit::way_back_order{.what = order_kind::hold, .run = 1, .servers = "zk:2181"}));
  e.commit();
  CHECK_FALSE(order({}).hold.has_value());
}

TEST_CASE_FIXTURE(held_ensemble, "the pages of an export follow each other, and belong to one run") {
  for (const auto* path : {"/a", "/b"}) c.call(op::create, create_body(path, std::string(600'000, 'x')));
  CHECK(order({.what = order_kind::page, .run = 1}).page.empty());
  hold(1);
  CHECK(order({.what = order_kind::page, .run = 2}).page.empty());
  CHECK_FALSE(order({.what = order_kind::page, .run = 1}).is_last_page);
  CHECK(order({.what = order_kind::page, .run = 1, .page = 2}).page.empty());
  CHECK(order({.what = order_kind::page, .run = 1, .page = 1}).page.size() > 600'000);
}
