/// Watches: zkCli's, which tell of changes between other commands, and `watch`, which waits for them.

#include <deque>
#include <iostream>

#include "tools/shell/command.hpp"
#include "tools/shell/interruption.hpp"
#include "tools/shell/json_forms.hpp"
#include "tools/shell/paths.hpp"

namespace troupe::tools::cli {

namespace {

using clock = std::chrono::system_clock;

/// What `watch` has set, as long as this lives. Servers before ZooKeeper 3.6 have no watches that stay: there, each one is set anew.
class standing_watch {
 public:
  standing_watch(shell& in, const std::string& path, bool recursive) : in_(in), path_(path), recursive_(recursive) {
    try {
      in.nodes().add_watch(path, recursive);
    } catch (const refusal& e) {
      if (e.code != zk::err::unimplemented) throw;
      stays_ = false;
    }
    if (!stays_ && recursive)
      throw command_error("this server does not support recursive watches",
                          "Watch a single znode instead: watch " + path);
    if (!stays_) set_again();
    in.take_events = [this](const watch_event& event) { events.push_back(event); };
  }
  ~standing_watch() {
    in_.take_events = nullptr;
    if (stays_) try {
        const std::int32_t type = recursive_ ? 5 : 4;
        in_.current_session().set_watches.remove(in_.current_session().on_server(path_), type);
        in_.nodes().remove_watches(path_, type);
      } catch (const std::exception&) {  // it ends with the session
      }
  }
  standing_watch(const standing_watch&) = delete;
  standing_watch& operator=(const standing_watch&) = delete;

  void set_again() {
    if (!stays_ && in_.nodes().exists(path_, true)) in_.nodes().list(path_, true);
  }
  std::deque<watch_event> events;

 private:
  shell& in_;
  const std::string path_;
  const bool recursive_;
  bool stays_ = true;
};

void tell(shell& in, const watch_event& event) {
  std::optional<znode> now;
  if (event.type == zk::event::node_created || event.type == zk::event::node_data_changed) try {
      now = in.nodes().get(event.path);
    } catch (const refusal&) {  // gone again, or hidden
    }
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(clock::now().time_since_epoch()).count();
  if (in.json()) {
    nlohmann::ordered_json value{{"time", ms}, {"event", event_name(event.type)}, {"path", event.path}};
    if (now) add_data(value, now->data);
    if (now) value["stat"] = to_json(now->stat);
    return in.say_json(value);
  }
  std::string data;
  constexpr std::size_t most = 200;
  if (now && !now->data.empty()) {
    const auto first = now->data.substr(0, std::min(now->data.find('\n'), most));
    const bool whole = first.size() == now->data.size();
    data =
        is_text(now->data) ? ": " + first + (whole ? "" : " ...") : ": " + std::to_string(now->data.size()) + " bytes";
  }
  in.say(date_text(ms) + " " + event_name(event.type) + " " + event.path + data);
}

}  // namespace

void add_watch(shell& in, const arguments& given) {
  auto mode = given.value("m", "PERSISTENT_RECURSIVE");
  for (auto& c : mode) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  if (mode != "PERSISTENT" && mode != "PERSISTENT_RECURSIVE")
    throw command_error("addWatch " + std::string(find_command("addWatch")->usage));
  in.nodes().add_watch(given[0], mode == "PERSISTENT_RECURSIVE");
  in.report({{"watched", given[0]}});
}

void remove_watches(shell& in, const arguments& given) {
  const auto& path = given[0];
  check_path(path);
  given.require_at_most_one_of({"c", "d", "p", "r", "a"});
  const std::int32_t type = given.has("c") ? 1 : given.has("d") ? 2 : given.has("p") ? 4 : given.has("r") ? 5 : 3;
  const auto removed = in.current_session().set_watches.remove(in.current_session().on_server(path), type);
  if (removed.empty()) throw refusal(zk::err::no_watcher, path);
  if (!given.has("l") || in.current_session().state().starts_with("CONNECTED")) in.nodes().remove_watches(path, type);
  if (in.json()) return in.say_json({{"path", path}, {"watches", removed.size()}});
  for (const auto what : removed) {
    const char* name = what == watches::kind::children                                ? "ChildWatchRemoved"
                       : what == watches::kind::data || what == watches::kind::exists ? "DataWatchRemoved"
                                                                                      : "PersistentWatchRemoved";
    if (in.print_watches)
      in.say("\nWATCHER::\n\nWatchedEvent state:SyncConnected type:" + std::string(name) + " path:" + path);
  }
}

void print_watches(shell& in, const arguments& given) {
  if (given.count() > 0) {
    if (given[0] != "on" && given[0] != "off") throw command_error("printwatches on|off");
    in.print_watches = given[0] == "on";
  } else {
    in.say("printwatches is " + std::string(in.print_watches ? "on" : "off"));
  }
}

void watch(shell& in, const arguments& given) {
  const auto& path = given[0];
  const auto wanted = given.number("n", std::numeric_limits<std::int64_t>::max(), 1);
  const auto seconds = given.number("t", 0, 1, 1'000'000'000);
  standing_watch standing(in, path, given.has("r"));
  in.advise("watching " + path + "; Ctrl-C ends it");
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(seconds);
  for (std::int64_t seen = 0; seen < wanted;) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(end - std::chrono::steady_clock::now());
    if (seconds > 0 && left.count() <= 0) {
      if (given.has("n"))
        throw command_error(std::to_string(seen) + " changes of " + path + " in " + given.value("t") + " s");
      return;
    }
    // A Ctrl-C that arrives just before the wait does not wake it up.
    constexpr std::chrono::milliseconds longest_wait(250);
    if (standing.events.empty()) in.current_session().idle(seconds > 0 ? std::min(left, longest_wait) : longest_wait);
    if (was_interrupted()) throw interrupted();
    if (standing.events.empty()) continue;
    standing.set_again();
    const auto event = standing.events.front();
    standing.events.pop_front();
    tell(in, event);
    std::cout << std::flush;
    ++seen;
  }
}

}  // namespace troupe::tools::cli
