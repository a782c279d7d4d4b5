/// How frames are cut into TLS records and sent. The reader is plain OpenSSL, which returns one record for each call.

#include <doctest/doctest.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <string>
#include <vector>

#include "actors/io/frame_records.hpp"
#include "actors/io/tls_client.hpp"
#include "actors/io/tls_stream.hpp"
#include "actors/tls/certificates.hpp"
#include "base/unique_fd.hpp"
#include "cluster/flow/output_queue.hpp"
#include "tests/actors/certificate_files.hpp"

namespace {

using troupe::io::max_record_bytes;
using record_sizes = std::vector<std::size_t>;

/// A frame of `size` bytes, including its length prefix.
std::string frame_of_size(std::size_t size) {
  std::string frame(size, static_cast<char>('a' + size % 26));
  for (std::size_t i = 0; i < 4; ++i) frame[i] = static_cast<char>((size - 4) >> (24 - 8 * i));
  return frame;
}

struct framed_connection {
  troupe::unique_fd client_fd, server_fd;
  std::unique_ptr<troupe::io::tls_stream> client, server;
  troupe::flow::output_queue out;
  std::string received;
  record_sizes records;

  /// `socket_type`: SOCK_SEQPACKET keeps the system calls of the writer apart.
  explicit framed_connection(int socket_type = SOCK_STREAM, std::uint8_t max_fragment = 0) {
    using troupe::io::tls_stream;
    const troupe::testing::certificate_files files;
    const auto ca = files.make("ca", 3600);
    files.make("node", 3600, &ca);
    std::array<int, 2> ends{};
    REQUIRE(::socketpair(AF_UNIX, socket_type | SOCK_NONBLOCK, 0, ends.data()) == 0);
    client_fd = troupe::unique_fd(ends[0]);
    server_fd = troupe::unique_fd(ends[1]);
    const auto node = troupe::tls::load({files.of("node"), files.of("node"), "", troupe::tls::demand::none, ""});
    client = std::make_unique<tls_stream>(*troupe::io::tls_client_context(files.of("ca"), "", ""), ends[0],
                                          tls_stream::side::dials);
    server = std::make_unique<tls_stream>(*node.context, ends[1], tls_stream::side::accepts);
    SSL_set_tlsext_max_fragment_length(client->ssl(), max_fragment);
    for (auto state = tls_stream::progress::wants_read; state != tls_stream::progress::done;) {
      REQUIRE(client->shake_hands() != tls_stream::progress::failed);
      state = server->shake_hands();
      REQUIRE(state != tls_stream::progress::failed);
    }
    read_records();  // the session ticket
  }

  /// Returns false if the socket is full.
  bool write_batch() {
    std::array<std::string_view, 16> parts;
    std::vector<iovec> vectors;
    for (const auto part : std::span(parts).first(out.peek(parts)))
      vectors.push_back({const_cast<char*>(part.data()), part.size()});
    const auto written = server->write_frames(vectors.data(), vectors.size());
    if (written < 0) {
      REQUIRE(errno == EAGAIN);
      return false;
    }
    out.consume(static_cast<std::size_t>(written));
    return true;
  }

  void read_records() {
    std::array<char, 2 * max_record_bytes> buffer{};
    for (std::size_t size = 0; SSL_read_ex(client->ssl(), buffer.data(), buffer.size(), &size) == 1;) {
      received.append(buffer.data(), size);
      records.push_back(size);
    }
  }

  /// The client reads only when the socket is full. Returns how often that happened.
  int transfer() {
    int blocked = 0;
    while (out.size() != 0) {
      if (write_batch()) continue;
      ++blocked;
      read_records();
    }
    read_records();
    return blocked;
  }
};

}  // namespace

TEST_CASE("each frame ends a TLS record, also after the tail of a large frame") {
  framed_connection c;
  std::string sent;
  for (const std::size_t size : {std::size_t{20}, std::size_t{4}, max_record_bytes, max_record_bytes + 1,
                                 std::size_t{30}, 2 * max_record_bytes + 7, std::size_t{40}})
    sent += frame_of_size(size);
  c.out.tail() = sent;
  c.transfer();
  CHECK(c.received == sent);
  CHECK(c.records ==
        record_sizes{20, 4, max_record_bytes, max_record_bytes, 1, 30, max_record_bytes, max_record_bytes, 7, 40});
}

TEST_CASE("a header and its shared body share a TLS record, which the next frame does not join") {
  framed_connection c;
  const auto large = frame_of_size(max_record_bytes + 100);
  c.out.tail() = frame_of_size(10) + large.substr(0, 20);
  c.out.append(std::make_shared<const std::string>(large.substr(20)));
  c.out.tail() = frame_of_size(30);
  c.transfer();
  CHECK(c.received == frame_of_size(10) + large + frame_of_size(30));
  CHECK(c.records == record_sizes{10, max_record_bytes, 100, 30});
}

TEST_CASE("one system call sends the TLS records of many frames") {
  framed_connection c(SOCK_SEQPACKET);
  for (int i = 0; i < 100; ++i) c.out.tail() += frame_of_size(100);
  const auto before = c.server->bytes_sent();
  REQUIRE(c.write_batch());
  CHECK(c.out.size() == 0);
  std::string packet(4 * max_record_bytes, '\0');
  const auto size = ::recv(c.client_fd.get(), packet.data(), packet.size(), 0);
  CHECK(size == static_cast<ssize_t>(c.server->bytes_sent() - before));
}

TEST_CASE("the TLS records are the same if the socket accepts only a part of a batch") {
  framed_connection c;
  const int small_buffer = 4096;
  REQUIRE(::setsockopt(c.server_fd.get(), SOL_SOCKET, SO_SNDBUF, &small_buffer, sizeof small_buffer) == 0);
  std::string sent;
  record_sizes expected;
  for (std::size_t size = 4; size < 3 * max_record_bytes; size += 997) {
    sent += frame_of_size(size);
    c.out.tail() += frame_of_size(size);
    expected.insert(expected.end(), size / max_record_bytes, max_record_bytes);
    expected.push_back(size % max_record_bytes);
  }
  CHECK(c.transfer() > 10);
  CHECK(c.received == sent);
  CHECK(c.records == expected);
}

TEST_CASE("a client that negotiates small TLS records gets all bytes of a frame") {
  framed_connection c(SOCK_STREAM, TLSEXT_max_fragment_length_512);
  c.out.tail() = frame_of_size(1100) + frame_of_size(20);
  c.transfer();
  CHECK(c.received == frame_of_size(1100) + frame_of_size(20));
  CHECK(c.records == record_sizes{512, 512, 76, 20});
}

TEST_CASE("writing frames to a closed connection reports the error of the socket") {
  framed_connection c;
  c.client_fd.reset();
  auto frame = frame_of_size(20);
  const iovec part{frame.data(), frame.size()};
  const auto written = c.server->write_frames(&part, 1);
  const int error = errno;
  CHECK(written == -1);
  CHECK(error == EPIPE);
}
