/// Addresses read back, alone and within other texts.

#include <arpa/inet.h>

#include <array>
#include <functional>
#include <optional>
#include <stdexcept>

#include "client/core/options.hpp"
#include "client/named/logic/announcement.hpp"
#include "cluster/tree/ip_prefix.hpp"
#include "persistence/directory/client_address.hpp"
#include "persistence/store/log_store.hpp"
#include "schema/endpoint.hpp"
#include "tests/parsers/random_input.hpp"

namespace troupe::testing {
namespace {

endpoint random_endpoint(random_input& random) {
  return {random.one_of({"a", "zoo-1.example", "10.0.0.1", "::1", "fe80::1%eth0"}),
          static_cast<std::uint16_t>(1 + random.below(65'535))};
}

std::string prefix_text(const tree::ip_prefix& prefix) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  ::inet_ntop(prefix.size == 4 ? AF_INET : AF_INET6, prefix.bytes.data(), text.data(), text.size());
  return text.data() + ("/" + std::to_string(prefix.bits));
}

}  // namespace

TEST_CASE("an endpoint reads back") {
  for_each_seed([](random_input& random) {
    check_reads_back(random, random_endpoint(random), std::mem_fn(&endpoint::text), parse_endpoint);
  });
}

TEST_CASE("a connect string gives its addresses and its chroot, and a mutated one is read or refused") {
  for_each_seed([](random_input& random) {
    std::vector<std::string> nodes(1 + random.below(3));
    std::string text;
    for (auto& node : nodes) {
      node = random_endpoint(random).text();
      text += (text.empty() ? "" : random.one_of({",", ", ", " ,"})) + node;
    }
    const auto chroot = random.one_of({"", "/app", "/a/b:c"});
    client::options given;
    given.nodes = {text + chroot};
    const auto read = client::check_options(given);
    REQUIRE(read.chroot == chroot);
    REQUIRE(read.nodes.size() == nodes.size());
    for (std::size_t i = 0; i < nodes.size(); ++i) REQUIRE(read.nodes[i].text() == nodes[i]);
    given.nodes = {random.mutated(text + chroot)};
    try {
      for (const auto& node : client::check_options(given).nodes) REQUIRE((!node.host.empty() && node.port != 0));
    } catch (const std::invalid_argument& refusal) {
      REQUIRE_FALSE(std::string(refusal.what()).empty());
    }
  });
}

TEST_CASE("an IP prefix reads back") {
  for_each_seed([](random_input& random) {
    tree::ip_prefix prefix{random.one_in(2) ? 4U : 16U};
    prefix.bits = static_cast<unsigned>(random.below(prefix.size * 8 + 1));
    // Without the byte 255, no IPv6 address is a mapped IPv4 address.
    for (unsigned i = 0; i < prefix.size; ++i) prefix.bytes[i] = random.one_in(2) ? 0 : random.below(255);
    check_reads_back(random, prefix, prefix_text, tree::parse_ip_prefix);
    if (const auto accepted = tree::parse_ip_prefix(random.mutated(prefix_text(prefix))))
      REQUIRE(accepted->bits <= accepted->size * 8);
  });
}

TEST_CASE("the announcement of a named actor reads back") {
  for_each_seed([](random_input& random) {
    const auto name = [&] { return "a" + random.text("a:<>@=, ", 0, 8); };
    named::announcement given{.address = random_endpoint(random), .actor = random.text("09af", 1, 32)};
    given.tls = random.one_in(2);
    if (random.one_in(2)) given.name = name();
    for (auto count = random.below(3); count > 0; --count) given.accepts.insert(name());
    for (auto count = random.below(3); count > 0; --count) given.layouts.emplace(name(), random.text("09af", 16, 16));
    const auto print = [](const named::announcement& one) { return named::to_text(one); };
    check_reads_back(random, given, print, named::parse_announcement);
  });
}

TEST_CASE("the file of the client address reads back, and a mutated one is read or refused") {
  const auto print = [](const persistence::client_address_state& state) {
    return "configured=" + state.configured.text() + (state.listed ? "\nlisted=" + state.listed->text() : "") +
           "\nwanted=" + state.wanted.text() + "\nlistening=" + state.listening.text() + "\n";
  };
  const auto parse = [](const std::string& text) -> std::optional<persistence::client_address_state> {
    try {
      return persistence::parse_client_address("client-address", text);
    } catch (const persistence::storage_error&) {
      return std::nullopt;
    }
  };
  for_each_seed([&](random_input& random) {
    persistence::client_address_state state{random_endpoint(random), std::nullopt, random_endpoint(random),
                                            random_endpoint(random)};
    if (random.one_in(2)) state.listed = random_endpoint(random);
    check_reads_back(random, state, print, parse);
  });
}

}  // namespace troupe::testing
