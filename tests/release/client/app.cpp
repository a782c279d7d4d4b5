#include <iostream>
#include <troupe/portable.hpp>
#include <troupe/testing.hpp>

namespace async = troupe::async;

async::task<> greet(async::client& zk) {
  const async::lock lock(zk, "/app/lock");
  co_await lock.acquire();
  co_await zk.upsert("/app/greeting", "hello");
  std::cout << (co_await zk.get_data("/app/greeting")).bytes << '\n';
  try {
    co_await zk.get_data("/none");
  } catch (const troupe::client::failure& failure) {
    std::cout << failure.name() << '\n';
  }
}

int main() {
  const troupe::testing::ensemble node;
  async::client zk(node.connect_string());
  greet(zk).get();
}
