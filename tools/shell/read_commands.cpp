/// What only looks at a znode.

#include "base/base64.hpp"
#include "tools/shell/command.hpp"
#include "tools/shell/files.hpp"
#include "tools/shell/json_forms.hpp"
#include "tools/shell/terminal.hpp"

namespace troupe::tools::cli {

namespace {

/// zkCli takes any word after the path as a request for a watch, also "false" or a second path.
bool has_watch_word(const shell& in, const arguments& given) {
  if (given.count() < 2) return false;
  if (!in.options().like_zkcli && given[1] != "true" && given[1] != "watch" && given[1] != "1")
    given.require_at_most(1);
  return true;
}

/// zkCli 3.4 wrote a watch behind the path: "get /a true".
bool wants_watch(shell& in, const arguments& given, const std::string& name) {
  if (!has_watch_word(in, given)) return given.has("w");
  const std::string options = name == "get" ? " [-s] [-w]" : " [-w]";
  in.warn("'" + name + " path [watch]' has been deprecated. Please use '" + name + options + " path' instead.");
  return true;
}

void say_children(shell& in, const std::string& path, const children& found, bool with_stat) {
  if (in.json()) {
    nlohmann::ordered_json value{{"path", path}, {"children", found.names}};
    if (with_stat) value["stat"] = to_json(found.stat);
    return in.say_json(value);
  }
  const auto text = list_text(found.names);
  const auto screen = screen_size();
  if (in.options().terminal && rows_of(text, screen.columns) >= screen.rows) {
    for (const auto& name : found.names) in.say(name);
    in.say(std::to_string(found.names.size()) + " children");
  } else {
    in.say(text);
  }
  if (with_stat) in.say(stat_text(found.stat));
}

}  // namespace

void ls(shell& in, const arguments& given) {
  const bool watch = wants_watch(in, given, "ls");
  if (!given.has("R")) return say_children(in, given[0], in.nodes().list(given[0], watch), given.has("s"));
  if (watch) in.nodes().list(given[0], true);
  in.report({{"path", given[0]}});
  if (!in.json()) in.say(given[0]);
  in.nodes().visit(given[0], [&](const walked_znode& at) {
    if (at.error != zk::err::ok) in.warn(refusal(at.error, at.line.path).what());
    for (const auto& name : at.children) {
      const auto path = (at.line.path == "/" ? "" : at.line.path) + "/" + name;
      in.json() ? in.say_json({{"path", path}}) : in.say(path);
    }
  });
}

void ls2(shell& in, const arguments& given) {
  in.warn("'ls2' has been deprecated. Please use 'ls [-s] path' instead.");
  say_children(in, given[0], in.nodes().list(given[0], has_watch_word(in, given)), true);
}

void get(shell& in, const arguments& given) {
  given.require_at_most_one_of({"o", "x", "b"});
  const auto& path = given[0];
  const auto found = in.nodes().get(path, wants_watch(in, given, "get"));
  if (given.has("o")) {
    write_file(given.value("o"), found.data);
    in.report({{"path", path}, {"file", given.value("o")}, {"stat", to_json(found.stat)}});
  } else if (in.json()) {
    nlohmann::ordered_json value{{"path", path}, {"stat", to_json(found.stat)}};
    add_data(value, found.data);
    if (found.null) value["data"] = nullptr;
    return in.say_json(value);
  } else if (found.null) {
    in.say("null");
  } else if (given.has("x")) {
    in.say(hex_dump(found.data));
  } else if (given.has("b")) {
    in.say(to_base64(found.data));
  } else if (in.options().terminal && !is_text(found.data)) {
    // As it is, it might turn the terminal into something else.
    in.say(hex_dump(found.data));
    in.advise("binary data: -o FILE saves it");
  } else {
    in.say(found.data);
  }
  if (given.has("s") && !in.json()) in.say(stat_text(found.stat));
}

void stat_of(shell& in, const arguments& given) {
  const auto& path = given[0];
  const auto found = in.nodes().exists(path, wants_watch(in, given, "stat"));
  if (!found) throw refusal(zk::err::no_node, path);
  in.json() ? in.say_json({{"path", path}, {"stat", to_json(*found)}}) : in.say(stat_text(*found));
}

void get_acl(shell& in, const arguments& given) {
  const auto [acl, stat] = in.nodes().acl(given[0]);
  if (in.json()) return in.say_json({{"path", given[0]}, {"acl", to_json(acl)}, {"stat", to_json(stat)}});
  in.say(acl_text(acl));
  if (given.has("s")) in.say(stat_text(stat));
}

void get_ephemerals(shell& in, const arguments& given) {
  const auto found = in.nodes().ephemerals(given.count() > 0 ? given[0] : "/");
  in.json() ? in.say_json({{"ephemerals", found}}) : in.say(list_text(found));
}

void get_all_children_number(shell& in, const arguments& given) {
  const auto count = in.nodes().count_below(given[0]);
  in.json() ? in.say_json({{"path", given[0]}, {"below", count}}) : in.say(std::to_string(count));
}

}  // namespace troupe::tools::cli
