#pragma once
/// Runs the request types and views of a plug-in in a unit test, on a real tree in memory. Link to troupe::plugin_testing, and compile the plug-in's
/// sources into the test: `memory_tree tree(troupe_plugin)` then has its types.
///
///     #include <iostream>
///     #include <troupe/plugin_testing.hpp>
///
///     using namespace troupe::extension;
///
///     struct touch final : request_type {
///       const description& about() const override { return what; }
///       std::string handle(std::string_view path, request_context& tree) override { return tree.create(path, "touched"); }
///       description what{.name = "example.touch", .version = 1, .read_only = false, .bounds = {}};
///     };
///
///     int main() {
///       troupe::testing::memory_tree tree;
///       tree.add(std::make_shared<touch>());
///       tree.call({"example.touch", "/a"});
///       std::cout << tree.get("/a")->data << std::endl;
///     }

#include "actors/extension/plugin.hpp"
#include "actors/testing/memory_tree.hpp"
