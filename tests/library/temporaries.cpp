/// temporaries NODES: awaits every call of the asynchronous client with temporaries. temporaries.py builds it with g++.
/// The macros add the forms that g++ 12 has to reject.

#include <troupe/async.hpp>

#include "schema/request_types.capnp.h"

using namespace troupe;
using namespace std::chrono_literals;

namespace {

/// Too long for a string's own buffer, so AddressSanitizer sees a second destruction.
std::string text(const char* end = "") { return std::string("/a-name-that-lives-on-the-heap") + end; }
zk::acl_list open_acl() { return {{zk::perm::all, {"world", "anyone"}}}; }
std::vector<client::multi::operation> operations() { return {client::check{text()}}; }

auto addition() {
  client::typed_call<wire::CounterRequest, wire::CounterReply> add("troupe.counter");
  add->setPath(text("/counter"));
  return add;
}

async::task<> await_requests(async::client& zk) {
  const auto line = text();
  co_await zk.add_auth("digest", text(":secret"));
  co_await zk.ensure_path(text());
  co_await zk.create(text("/a"), text());
  co_await zk.create(text("/b"), {}, client::create_mode::ephemeral, open_acl());
  co_await zk.set_data(line + "/a", "short");
  co_await zk.set_acl(text(), open_acl());
  co_await zk.remove(text("/a"));
  co_await zk.commit(operations());
  co_await zk.upsert(text("/counter"), std::to_string(1));
  co_await zk.get_data(text());
  co_await zk.exists({line});
  co_await zk.get_children(text());
  co_await zk.get_acl(text());
  co_await zk.sync();
  co_await zk.call(addition());
  try {
    co_await zk.ask(text(), text());
  } catch (const client::failure& error) {
    if (!error.is(zk::err::no_node)) throw;
  }
}

async::task<> await_functions(async::client& zk) {
  const auto line = text();
  const auto append = [line](const client::data& now) { return now.bytes + line; };
  co_await zk.update(text(), append);
  co_await zk.update(text(), [&line](const client::data& now) { return now.bytes + line; });
  auto started = zk.update(text(), [line](const client::data& now) { return now.bytes + line; });
  co_await started;
  std::function<void(const client::event&)> callback = [line](const client::event&) {};
  co_await zk.subscribe(std::move(callback), text());
  const auto subscribed = co_await zk.subscribe([](const client::event&) {}, text());
  co_await zk.unsubscribe(subscribed.subscription);
#ifdef GUARDED
  co_await zk.update(text(), [line](const client::data& now) { return now.bytes + line; });
  co_await zk.subscribe([line](const client::event&) {}, text());
  co_await zk.request(client::get_data{text()});
  co_await zk.call({"troupe.counter", addition().encoded().request});
#endif
#ifdef BRACED_OPERATIONS
  co_await zk.commit({client::check{text()}, client::set_data{text(), line}});
#endif
#ifdef BRACED_ACL
  co_await zk.set_acl(text(), {{zk::perm::all, {"world", "anyone"}}});
#endif
}

async::task<> await_recipes(async::client& zk) {
  const async::lock lock(zk, {.path = text("/lock")}, [line = text()] {});
  co_await lock.acquire(60s);
  co_await lock.release();
  co_await lock.try_acquire(60s);
  const async::election election(zk, text("/election"));
  co_await election.elected(60s);
  co_await election.leader();
  co_await election.step_down();
  co_await async::counter(zk, text("/counter")).add(1);
  co_await async::counter(zk, text("/counter")).value();
  co_await async::queue(zk, text("/queue")).put(text());
  co_await async::queue(zk, text("/queue")).take(60s);
  co_await async::cache(zk, text()).get(text());
  co_await async::cache(zk, text()).all();
  const async::member member(zk, text("/group"), "ann");
  co_await member.join(text());
  co_await member.leave();
  const async::barrier barrier(zk, text("/barrier"), 1);
  co_await barrier.enter();
  co_await barrier.depart();
  co_await zk.close();
}

}  // namespace

int main(int, char** argv) {
  async::client zk(argv[1]);
  await_requests(zk).get();
  await_functions(zk).get();
  await_recipes(zk).get();
}
