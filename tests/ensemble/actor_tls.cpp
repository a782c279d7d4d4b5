/// Clients of the library at a port with TLS. tls_ports.py runs it, beside a node that asks for certificates: TROUPE_PORT, and TROUPE_FILES
/// with ca.pem, app.pem and foreign.pem.

#include <doctest/doctest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <future>
#include <string>
#include <string_view>
#include <troupe/blocking.hpp>

using namespace std::chrono_literals;
using troupe::client::blocking_client;
using troupe::client::options;
using troupe::client::tls_files;

namespace {

std::string said(const char* name) {
  const auto* value = std::getenv(name);
  REQUIRE_MESSAGE(value != nullptr, name, " is not set");
  return value;
}

std::string file(const char* name) { return said("TROUPE_FILES") + "/" + name; }

options at(const std::string& host, tls_files files) {
  options o;
  o.nodes = {host + ":" + said("TROUPE_PORT")};
  o.tls = std::move(files);
  return o;
}

/// Why no node takes such a client, as its log says it.
void check_refused(options o, std::string_view why) {
  std::promise<void> told;
  bool is_told = false;
  o.log = [&](std::string_view line) {
    if (line.find(why) != line.npos && !std::exchange(is_told, true)) told.set_value();
  };
  const blocking_client zk(std::move(o));
  CHECK_MESSAGE(told.get_future().wait_for(40s) == std::future_status::ready, why);
}

}  // namespace

TEST_CASE("a client with a certificate of the authority is served, with more than a socket holds") {
  blocking_client zk(at("127.0.0.1", {.authorities = file("ca.pem"), .certificate = file("app.pem")}));
  zk.ensure_path("/actor-tls");
  const std::string large(900'000, 'x');
  for (int i = 0; i < 20; ++i) zk.set_data("/actor-tls", large + std::to_string(i));
  CHECK(zk.get_data("/actor-tls").bytes == large + "19");
}

TEST_CASE("whoever shows no good certificate, or asks a node by another name, is told so") {
  check_refused(at("127.0.0.1", {.authorities = file("ca.pem")}), "the server requires a client certificate");
  check_refused(at("127.0.0.1", {.authorities = file("foreign.pem"), .certificate = file("app.pem")}),
                "its certificate is not accepted: ");
  check_refused(at("localhost", {.authorities = file("ca.pem"), .certificate = file("app.pem")}),
                "its certificate is for 127.0.0.1, not for localhost");
  check_refused({.nodes = {"127.0.0.1:" + said("TROUPE_PORT")}}, "if this port uses TLS");
  CHECK_THROWS_AS(blocking_client(at("127.0.0.1", {.authorities = file("none.pem")})), std::invalid_argument);
}

TEST_CASE("a client that does not ask for the name is content with the signature") {
  blocking_client zk(
      at("localhost", {.authorities = file("ca.pem"), .certificate = file("app.pem"), .checks_names = false}));
  zk.ensure_path("/any-name");
}

TEST_CASE("a client sends the name that it dials, by which an ingress routes it") {
  const int listener = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  REQUIRE(::bind(listener, reinterpret_cast<sockaddr*>(&address), size) == 0);
  REQUIRE(::getsockname(listener, reinterpret_cast<sockaddr*>(&address), &size) == 0);
  REQUIRE(::listen(listener, 1) == 0);
  auto o = at("localhost", {.authorities = file("ca.pem")});
  o.nodes = {"localhost:" + std::to_string(ntohs(address.sin_port))};
  const blocking_client zk(std::move(o));
  const int caller = ::accept(listener, nullptr, nullptr);
  std::string hello(4096, '\0');
  CHECK(::recv(caller, hello.data(), hello.size(), 0) > 0);
  CHECK(hello.find("localhost") != std::string::npos);
  ::close(caller);
  ::close(listener);
}
