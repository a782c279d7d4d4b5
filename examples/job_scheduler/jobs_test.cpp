// The unit test of jobs.claim and jobs.progress. It needs no node.

#include <kj/debug.h>

#include <troupe/plugin_testing.hpp>

#include "jobs.capnp.h"

int main() {
  troupe::testing::memory_tree tree(troupe_plugin);
  for (const auto* path : {"/jobs/owners", "/jobs/open/first"}) tree.ensure_path(path);
  tree.start_view("progress", "jobs.progress");
  const troupe::client::typed_call<Claim> claim;
  const troupe::client::typed_ask<Progress> progress;
  KJ_ASSERT(tree.ask(progress)->getWaiting() == 1);
  KJ_ASSERT(tree.call(claim)->getJob() == "first");
  KJ_ASSERT(tree.call(claim)->getJob() == "", "a job has only one owner");
  KJ_ASSERT(tree.ask(progress)->getRunning() == 1);
  tree.start_view("progress", "jobs.progress");
  KJ_ASSERT(tree.ask(progress)->getRunning() == 1, "a view that is loaded again has the same state");
  tree.close_session(tree.session());
  KJ_ASSERT(tree.ask(progress)->getRunning() == 0);
  KJ_ASSERT(tree.call(claim)->getJob() == "first", "the job of a dead worker waits again");
}
