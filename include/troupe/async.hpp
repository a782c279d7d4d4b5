#pragma once
/// The client without CAF: callbacks, futures and co_await. Link to troupe::async.
///
///     #include <iostream>
///     #include <troupe/async.hpp>
///
///     namespace async = troupe::async;
///
///     async::task<std::string> greet(async::client& zk) {
///       const async::lock lock(zk, "/app/lock");  // The end of the scope releases it.
///       co_await lock.acquire();
///       co_await zk.upsert("/app/greeting", "hello");
///       const auto greeting = co_await zk.get_data("/app/greeting");
///       co_return greeting.bytes;
///     }
///
///     int main() {
///       async::client zk("127.0.0.1:3181,127.0.0.1:3182,127.0.0.1:3183");
///       std::cout << greet(zk).get() << std::endl;
///     }

#include "client/async/client.hpp"
#include "client/async/recipes.hpp"
#include "client/core/typed_call.hpp"
