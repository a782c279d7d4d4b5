#include "cluster/members/file_agreement.hpp"

#include <doctest/doctest.h>

#include "base/crc32c.hpp"
#include "cluster/members/unfinished_change.hpp"

namespace troupe::members {
namespace {

/// "12o3": the voters 1 and 3, and the observer 2.
zab::membership nodes_named(std::string_view text) {
  zab::membership list{{}, {}, 1};
  list.from_file = true;
  for (const char letter : text) {
    if (letter == 'o')
      list.members.back().observer = true;
    else if (letter != '*')
      list.members.push_back({.id = static_cast<node_id>(letter - '0'), .address = {{'h', letter}, 2888}});
  }
  return list;
}

/// The files of the nodes 1, 2, ... A star marks an edit, and a node with an empty text is down.
struct edited_ensemble {
  edited_ensemble(std::string_view members, const std::vector<std::string_view>& texts) : now(nodes_named(members)) {
    for (const auto text : texts) {
      files.push_back({static_cast<node_id>(files.size() + 1), nodes_named(text), text.ends_with('*')});
      if (!text.empty()) in_sync.push_back(files.back().node);
    }
  }
  zab::member& entry(node_id file, node_id id) { return files[file - 1].listed.members[id - 1]; }
  file_plan plan() const { return plan_from_files(now, files, in_sync); }
  std::string next() const {
    std::string text;
    for (const auto& one : plan().next.members) text += std::to_string(one.id) + (one.observer ? "o" : "");
    return text;
  }

  zab::membership now;
  std::vector<members_file> files;
  std::vector<node_id> in_sync;
};

}  // namespace

TEST_CASE("files change the membership only if a quorum agrees and a member's file was edited") {
  CHECK(edited_ensemble("123", {"1234*", "1234*", "123", "1234"}).next() == "1234");
  CHECK(edited_ensemble("1234", {"", "234*", "234*", "234*"}).next() == "234");
  CHECK(edited_ensemble("123", {"124*", "124*", "", "124"}).next() == "124");
  CHECK(edited_ensemble("123", {"1234*", "123", "123", "1234"}).next() == "");
  CHECK(edited_ensemble("123", {"1234*", "1235*", "123", "1234", "1235"}).next() == "");
  CHECK(edited_ensemble("123", {"1*", "123", "123"}).next() == "");
  CHECK(edited_ensemble("1234", {"123", "123", "123", "1234"}).next() == "");
  CHECK(edited_ensemble("123", {"1234", "1234", "1234", "1234*"}).next() == "");
}

TEST_CASE("half of the present voters are enough together with all new voters") {
  CHECK(edited_ensemble("123456", {"123456", "123456", "123456", "456*", "456*", "456*"}).next() == "456");
  CHECK(edited_ensemble("1234", {"1234", "1234", "234*", "234*"}).next() == "");
  CHECK(edited_ensemble("12345", {"12345", "12345", "12345", "45*", "45*"}).next() == "");
}

TEST_CASE("a private own line is never recorded, and keeps no edit pending") {
  edited_ensemble ensemble("123", {"1234o*", "1234o*", "123", "1234o"});
  ensemble.now.version = 0;
  for (const auto id : ensemble.in_sync) ensemble.entry(id, id).address.host = "private";
  ensemble.now.members[0].address.host = "private";
  CHECK(ensemble.plan().next.members == nodes_named("1234o").members);
  ensemble.now = nodes_named("1234o");
  CHECK(ensemble.next() == "");
  edit_detector edits(1, ensemble.files[0].listed, "");
  edits.on_membership(ensemble.now);
  CHECK_FALSE(edits.file().edited);
}

TEST_CASE("a new voter observes until it is in sync, and no voter leaves before the new ones have a quorum") {
  const edited_ensemble growing("123", {"12345*", "12345*", "123", "12345", ""});
  CHECK(growing.next() == "12345o");
  CHECK(growing.plan().late == std::vector<node_id>{5});
  CHECK(edited_ensemble("123", {"12456*", "12456*", "123"}).next() == "1234o5o6o");
  CHECK(edited_ensemble("1234o5o6o", {"12456*", "12456*", "123"}).next() == "");
  CHECK(edited_ensemble("1234o5o6o", {"12456*", "12456*", "123", "12456"}).next() == "12345o6o");
  CHECK(edited_ensemble("1234o5o6o", {"12456*", "12456*", "", "12456"}).next() == "1245o6o");
}

TEST_CASE("the files agree on each observer separately, so a majority can leave") {
  CHECK(edited_ensemble("123", {"1234o*", "1234o5o*", "123"}).next() == "1234o");
  CHECK(edited_ensemble("123", {"1*", "12o*", "123"}).next() == "12o");
  CHECK(edited_ensemble("12o", {"1*", "12o"}).next() == "1");
}

TEST_CASE("an address changes when a quorum's files have it") {
  edited_ensemble ensemble("123", {"123*", "123*", ""});
  ensemble.entry(1, 3).address.host = "new";
  CHECK(ensemble.next() == "");
  ensemble.entry(2, 3).address.host = "new";
  CHECK(ensemble.plan().next.members.at(2).address.host == "new");
  for (const node_id file : {1, 2}) ensemble.entry(file, 3).address.host = "h1";
  CHECK(ensemble.next() == "");
  for (const node_id file : {1, 2}) ensemble.entry(file, 3).observer = true;
  CHECK(ensemble.plan().refusal.starts_with("two nodes have the address h1:2888"));
}

TEST_CASE("containers that list themselves with the wildcard get the hosts that the other files name") {
  edited_ensemble ensemble("123", {"1234*", "1234*", "1234*", "1234"});
  ensemble.now.members[0].address.host = "0.0.0.0";
  for (const auto id : ensemble.in_sync) ensemble.entry(id, id).address.host = "0.0.0.0";
  CHECK(ensemble.plan().next.members == nodes_named("1234").members);
}

TEST_CASE("only a node's own edited file changes its client address") {
  edited_ensemble ensemble("123", {"123*", "123*", "123"});
  for (const auto file : ensemble.in_sync) ensemble.entry(file, 3).clients = {"h3", 2281};
  CHECK(ensemble.next() == "");
  ensemble.files[2].edited = true;
  CHECK(ensemble.plan().next.members.at(2).clients.port == 2281);
}

TEST_CASE("an edit lasts across restarts until the membership is equal to it, and a first start is not an edit") {
  edit_detector first(1, nodes_named("123"), std::nullopt);
  first.on_reload(nodes_named("123"));
  CHECK_FALSE(first.file().edited);
  edit_detector second(1, nodes_named("1234"), first.take_fingerprint());
  CHECK_FALSE(first.take_fingerprint());
  edit_detector third(1, nodes_named("1234"), second.take_fingerprint());
  third.on_membership(nodes_named("1234o"));
  CHECK(third.file().edited);
  third.on_membership(nodes_named("1234"));
  third.on_membership(nodes_named("123"));
  CHECK_FALSE(edit_detector(1, nodes_named("1234"), third.take_fingerprint().value()).file().edited);
  third.on_reload(nodes_named("12"));
  third.on_reload(nodes_named("1234"));
  CHECK(third.file().edited);
}

TEST_CASE("following a list that was ignored so far is an edit only if the list has changed") {
  auto ignored = nodes_named("123");
  ignored.from_file = false;
  edit_detector before(1, ignored, "");
  CHECK(before.file().listed.members.empty());
  const auto stored = before.take_fingerprint();
  CHECK_FALSE(edit_detector(1, nodes_named("123"), stored).file().edited);
  CHECK(edit_detector(1, nodes_named("1234"), stored).file().edited);
}

TEST_CASE("a change is open until its last record is delivered, whatever is logged after that record") {
  unfinished_change change;
  change.update(false, 5, 4);
  CHECK_FALSE(change.is_open());
  change.update(true, 6, 6);
  CHECK(change.is_open());
  change.update(false, 7, 6);
  CHECK(change.is_open());
  change.update(false, 9, 7);
  CHECK_FALSE(change.is_open());
}

TEST_CASE("the stored fingerprint of a list stays the same from release to release") {
  const auto sum = persistence::crc32c("server.1=h1:2888:2888:participant\nserver.2=h2:2888:2888:observer");
  CHECK_FALSE(edit_detector(1, nodes_named("12o"), std::to_string(sum) + "\n").file().edited);
}

}  // namespace troupe::members
