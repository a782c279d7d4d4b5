#include "actors/mirror/protocol/recopy.hpp"

#include <doctest/doctest.h>

namespace troupe::mirror {

namespace {

struct node_with_copy : recopy_disk {
  std::optional<mirror::note> stored = mirror::note{};
  bool is_readable = true;
  bool is_requested = false;
  bool has_files = true;
  bool has_leader = true;

  std::filesystem::path request_path() const override { return "data/recopy"; }
  std::optional<mirror::note> note() override {
    if (!is_readable) throw std::runtime_error("unreadable");
    return stored;
  }
  bool has_request() override { return is_requested; }
  void create_request() override { is_requested = true; }
  void remove_request() override { is_requested = false; }
  std::filesystem::path set_files_aside() override {
    is_requested = false;
    return std::exchange(has_files, false) ? "data/before-1" : "";
  }

  recopy_plan plan() {
    return plan_recopy(*this, [this] { return has_leader; });
  }
  std::string start() {
    return handle_recopy_request(*this, [this] { return has_leader; });
  }
};

}  // namespace

TEST_CASE_FIXTURE(node_with_copy, "A node gives up its copy at the first start after the request") {
  CHECK(plan() == recopy_plan::give_up_copy);
  CHECK(start().empty());
  request_recopy(*this, plan());
  CHECK(has_files);
  CHECK(start().find("data/before-1") != std::string::npos);
  CHECK(!has_files);
}

TEST_CASE_FIXTURE(node_with_copy, "An obstacle ends an earlier request to recopy, and prevents a new one") {
  request_recopy(*this, plan());
  auto expected = recopy_plan::cut_over_has_begun;
  SUBCASE("sealing") { stored->seal = 1; }
  SUBCASE("guided") { stored->how = mirror::cut_over::guided; }
  SUBCASE("taken over") { stored->taken_over = true; }
  SUBCASE("no copy") {
    stored.reset();
    expected = recopy_plan::no_copy;
  }
  SUBCASE("no leader") {
    has_leader = false;
    expected = recopy_plan::no_leader;
  }
  CHECK(plan() == expected);
  CHECK(start() == "data/recopy: ignored and removed, because " + obstacle_of(expected));
  request_recopy(*this, plan());
  CHECK(!is_requested);
  CHECK(has_files);
}

TEST_CASE_FIXTURE(node_with_copy, "A node that cannot read its note keeps the files and the request") {
  request_recopy(*this, plan());
  is_readable = false;
  CHECK_THROWS_WITH(start(), "unreadable");
  CHECK(is_requested);
  CHECK(has_files);
}

}  // namespace troupe::mirror
