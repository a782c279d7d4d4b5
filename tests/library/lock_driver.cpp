/// lock_driver NODES: reads "acquire ID KIND PATH WAIT_MS" and "release ID" from standard input, and prints each result with its ID.

#include <iostream>
#include <map>
#include <troupe/async.hpp>

int main(int, char** argv) {
  using enum troupe::recipes::lock_kind;
  const std::map<std::string, troupe::recipes::lock_kind> kinds{
      {"mutex", mutex}, {"read", read}, {"write", write}, {"semaphore", semaphore}};
  troupe::async::client zk(argv[1]);
  std::map<std::string, troupe::async::lock> locks;
  std::map<std::string, troupe::async::election> elections;
  for (std::string command, id; std::cin >> command >> id;) {
    const auto print = [id](const auto& result) {
      std::cout << id << " " << (result ? "ok" : result.error().name()) << std::endl;
    };
    if (command == "release") {
      (elections.erase(id) != 0 ? zk.sync() : locks.at(id).release()).then(print);
      continue;
    }
    troupe::recipes::lock_options options;
    std::string kind;
    int wait_ms = 0;
    std::cin >> kind >> options.path >> wait_ms;
    if (kind == "latch") {
      elections.try_emplace(id, zk, options).first->second.elected(std::chrono::milliseconds(wait_ms)).then(print);
      continue;
    }
    options.kind = kinds.at(kind);
    options.leases = options.kind == semaphore ? 2 : 1;
    locks.try_emplace(id, zk, options).first->second.acquire(std::chrono::milliseconds(wait_ms)).then(print);
  }
}
