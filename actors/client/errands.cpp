#include "actors/client/errands.hpp"

#include <algorithm>
#include <caf/response_promise.hpp>
#include <functional>
#include <string>
#include <utility>

#include "actors/client/replies.hpp"
#include "actors/io/event_based_actor.hpp"

namespace troupe::client {

namespace {

using clock = std::chrono::steady_clock;

bool is(const caf::error& e, zk::err code) { return code_of(e) == static_cast<std::int32_t>(code); }

std::string parent_of(const std::string& path) { return path.substr(0, std::max<std::size_t>(path.rfind('/'), 1)); }

class errand final : public io::event_based_actor {
 public:
  errand(caf::actor_config& cfg, caf::actor client, std::chrono::milliseconds time)
      : event_based_actor(cfg), client_(std::move(client)), end_(clock::now() + time) {}
  const char* name() const override { return "troupe errand"; }

  caf::behavior make_behavior() override {
    return {[this](upsert& u) {
              promise_ = make_response_promise();
              set(std::move(u));
            },
            [this](const ensure_path& e) {
              promise_ = make_response_promise();
              make(e.path, [this](zxid_t zxid) { deliver(client::done{zxid}); });
            },
            [this](update& u) {
              promise_ = make_response_promise();
              change(std::move(u));
            }};
  }
  void on_exit() override { client_ = nullptr; }

 private:
  template <class Request, class F, class G>
  void step(Request r, F done, G failed) {
    const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(end_ - clock::now());
    if (left.count() <= 0)
      return deliver(make_error(code::deadline_passed, "the deadline passed between two attempts"));
    request(client_, caf::infinite, limited<Request>{std::move(r), left, 0})
        .then([done = std::move(done)](const reply_to<Request>& r) mutable { done(r); },
              [failed = std::move(failed)](caf::error& e) mutable { failed(e); });
  }
  template <class T>
  void deliver(T&& what) {
    promise_.deliver(std::forward<T>(what));
    quit();
  }

  /// Most of the time it is there.
  void set(upsert u) {
    auto request = set_data{u.path, u.data};
    step(
        std::move(request), [this](const changed& c) { deliver(c); },
        [this, u = std::move(u)](caf::error& e) mutable {
          if (!is(e, zk::err::no_node)) return deliver(std::move(e));
          create_it(std::move(u));
        });
  }
  void create_it(upsert u) {
    auto request = create{u.path, u.data};
    step(
        std::move(request),
        [this](const created& c) {
          deliver(changed{c.stat, c.zxid});
        },
        [this, u = std::move(u)](caf::error& e) mutable {
          if (is(e, zk::err::no_node)) return make(parent_of(u.path), [this, u](zxid_t) { create_it(u); });
          if (!is(e, zk::err::node_exists)) return deliver(std::move(e));
          set(std::move(u));  // somebody was faster
        });
  }

  /// From below: who may not create above need not, if it is there.
  void make(const std::string& path, std::function<void(zxid_t)> then) {
    if (path == "/") return then(0);
    step(
        create{path, {}}, [then](const created& c) { then(c.zxid); },
        [this, path, then](caf::error& e) {
          if (is(e, zk::err::node_exists)) return then(0);
          if (is(e, zk::err::no_node) && path.starts_with('/'))
            return make(parent_of(path), [this, path, then](zxid_t) { make(path, then); });
          if (code_of(e) == code::connection_loss) return make(path, then);  // done or not, asking again does no harm
          if (!is(e, zk::err::no_auth)) return deliver(std::move(e));
          see(path, std::move(e), then);
        });
  }
  void see(const std::string& path, caf::error why_not, std::function<void(zxid_t)> then) {
    step(
        exists{path},
        [this, why_not = std::move(why_not), then = std::move(then)](const existing& found) mutable {
          if (!found.stat) return deliver(std::move(why_not));
          then(0);
        },
        [this](caf::error& e) { deliver(std::move(e)); });
  }

  void change(update u) {
    auto request = get_data{u.path};
    step(
        std::move(request), [this, u = std::move(u)](const data& now) mutable { write(std::move(u), now); },
        [this](caf::error& e) { deliver(std::move(e)); });
  }
  void write(update u, const data& now) {
    std::optional<std::string> next;
    try {
      next = u.change(now);
    } catch (const std::exception& e) {
      return deliver(make_error(failure(static_cast<std::int32_t>(zk::err::bad_arguments), "update", u.path,
                                        std::string("the update function threw an exception: ") + e.what())));
    }
    if (!next) return deliver(changed{now.stat, now.zxid});
    auto request = set_data{u.path, std::move(*next), now.stat.version};
    step(
        std::move(request), [this](const changed& c) { deliver(c); },
        [this, u = std::move(u)](caf::error& e) mutable {
          if (!is(e, zk::err::bad_version)) return deliver(std::move(e));
          change(std::move(u));  // somebody was faster
        });
  }

  caf::actor client_;
  const clock::time_point end_;
  caf::response_promise promise_;
};

}  // namespace

caf::actor spawn_errand(caf::actor_system& system, caf::actor client, std::chrono::milliseconds time) {
  return system.spawn<errand>(std::move(client), time);
}

}  // namespace troupe::client
