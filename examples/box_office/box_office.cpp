// box_office PLUGIN: starts a node and three server processes, buys tickets, and kills the process that sells them.

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <caf/all.hpp>
#include <caf/io/middleman.hpp>
#include <csignal>
#include <iostream>
#include <troupe/client.hpp>
#include <troupe/named.hpp>
#include <troupe/testing.hpp>

#include "base/child_process.hpp"

namespace client = troupe::client;
namespace named = troupe::named;
using namespace std::chrono_literals;

/// Takes a buyer, and replies with the seat and its own process id.
using office = caf::typed_actor<caf::replies_to<std::string>::with<std::string, int>>;

office::behavior_type seller(office::pointer self, const caf::actor& zk, const named::leadership& lead) {
  return {[=](const std::string& buyer) {
    auto promise = self->make_response_promise<std::string, int>();
    client::perform(self, zk, 10s, client::call{.type = "tickets.sell", .request = lead.fence.path + " " + buyer})
        .then([=](const client::reply& seat) mutable { promise.deliver(seat.bytes, ::getpid()); },
              [=](const client::failure& error) mutable { promise.deliver(client::make_error(error)); });
    return promise;
  }};
}

caf::behavior printer() {
  return {[](const std::string& buyer, const std::string& seat) { return buyer + " has seat " + seat; }};
}

void serve(caf::actor_system& system, const caf::actor& zk) {
  named::registry names{system, zk, {.listen_host = "127.0.0.1"}};
  names.singleton("/box/office", [&](const named::leadership& lead) { return system.spawn(seller, zk, lead); });
  names.service("/box/printers", system.spawn(printer));
  while (true) ::pause();
}

/// Returns the process that has sold the ticket. Each step may be repeated, so an error needs no further look. A request that must not
/// be repeated can be sent again only if `named::may_have_been_delivered(error)` is false.
int buy(const office& box, const caf::actor& printers, const std::string& buyer) {
  const caf::scoped_actor self{box->home_system()};
  int seller_process = 0;
  int failures = 0;
  const auto failed = [&](const caf::error& error) {
    if (++failures == 10) throw client::failure_of(error);
  };
  std::string seat;
  std::string ticket;
  const auto sold = [&](const std::string& number, int process) {
    seat = number;
    seller_process = process;
  };
  const auto printed = [&](const std::string& text) { ticket = text; };
  while (seat.empty()) self->request(box, caf::infinite, buyer).receive(sold, failed);
  while (ticket.empty()) self->request(printers, caf::infinite, buyer, seat).receive(printed, failed);
  std::cout << ticket << std::endl;
  return seller_process;
}

int main(int argc, char** argv) {
  caf::actor_system_config config;
  config.load<caf::io::middleman>();
  caf::actor_system system{config};
  client::connections links{system};
  if (argc == 3) {  // A server: box_office serve NODES
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    serve(system, links.spawn({.nodes = {argv[2]}, .session_timeout = 4s}));
  }

  const troupe::testing::ensemble node({.plugins = {argc > 1 ? argv[1] : "libtickets.so"}});
  std::vector<int> servers(3);
  for (auto& pid : servers) pid = troupe::spawn_process({"/proc/self/exe", {argv[0], "serve", node.connect_string()}});
  const auto zk = links.spawn({.nodes = {node.connect_string()}, .log = nullptr});
  named::registry names{system, zk, {.log = nullptr}};
  const auto box = names.proxy<office>("/box/office");
  const auto printers = names.proxy("/box/printers", {.key = named::first_string});

  const int first = buy(box, printers, "Ada");
  ::kill(first, SIGKILL);
  std::cout << "process " << first << " sold that ticket, and is killed" << std::endl;
  const int second = buy(box, printers, "Grace");
  std::cout << "process " << second << " has taken over" << std::endl;
  for (const int pid : servers) {
    ::kill(pid, SIGKILL);
    ::waitpid(pid, nullptr, 0);
  }
}
