/// The limit of writes: write_limit PORT DIRECTORY does the least that three servers can do for a durable, replicated
/// write. A leader and two forked followers have one thread each. The leader sends all requests of one wake-up to the
/// followers over loopback TCP, all three write the requests to a preallocated file and sync it, and the leader replies
/// when its own disk and one follower have them. There is no tree, no checksum and no checkpoint.
///
/// The program prints the three process ids once it listens. The followers end with the leader. Load it with
/// `zkload --no-check-data --mix set=100 127.0.0.1:PORT`.

#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

#include "../load/wire.hpp"

namespace {

using zkload::decoder;
using zkload::encoder;

[[noreturn]] void fail(const std::string& operation) {
  std::perror(("write_limit: cannot " + operation).c_str());
  std::exit(1);
}

bool send_all(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent <= 0) return false;
    bytes.remove_prefix(std::size_t(sent));
  }
  return true;
}

void enable_option(int fd, int level, int option) {
  const int yes = 1;
  if (setsockopt(fd, level, option, &yes, sizeof yes) != 0) fail("set a socket option");
}

int listen_on(std::uint16_t port) {
  const int fd = socket(AF_INET, SOCK_STREAM, 0);
  enable_option(fd, SOL_SOCKET, SO_REUSEADDR);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  if (bind(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) != 0 || listen(fd, 1024) != 0)
    fail("listen on port " + std::to_string(port));
  return fd;
}

int accept_from(int listener) {
  const int fd = accept(listener, nullptr, nullptr);
  if (fd < 0) fail("accept a connection");
  enable_option(fd, IPPROTO_TCP, TCP_NODELAY);
  return fd;
}

int connect_to(int listener) {
  sockaddr address{};
  socklen_t size = sizeof address;
  const int fd = socket(AF_INET, SOCK_STREAM, 0);
  if (getsockname(listener, &address, &size) != 0 || connect(fd, &address, size) != 0) fail("connect to the leader");
  enable_option(fd, IPPROTO_TCP, TCP_NODELAY);
  return fd;
}

/// A file that is overwritten in a circle, so that a sync never has to allocate blocks.
class circular_log {
 public:
  explicit circular_log(const std::string& directory) {
    std::string path = directory + "/write-limit-XXXXXX";
    fd_ = mkstemp(path.data());
    if (fd_ < 0) fail("create a file in " + directory);
    unlink(path.c_str());
    const std::string zeros(4096, '\0');
    while (end_ < file_bytes) write(zeros);
    if (fsync(fd_) != 0) fail("sync the log");
  }

  void append(std::string_view bytes) {
    if (end_ + bytes.size() > file_bytes) end_ = 0;
    write(bytes);
    if (fdatasync(fd_) != 0) fail("sync the log");
  }

 private:
  static constexpr std::size_t file_bytes = std::size_t{64} << 20;

  void write(std::string_view bytes) {
    if (pwrite(fd_, bytes.data(), bytes.size(), off_t(end_)) != ssize_t(bytes.size())) fail("write the log");
    end_ += bytes.size();
  }

  int fd_ = -1;
  std::size_t end_ = 0;
};

/// Acknowledges with the number of bytes that are on its disk.
[[noreturn]] void follow(int leader, circular_log log) {
  std::vector<char> buffer(8 << 20);
  std::uint64_t durable = 0;
  for (;;) {
    const ssize_t size = recv(leader, buffer.data(), buffer.size(), 0);
    if (size <= 0) std::exit(0);
    log.append({buffer.data(), std::size_t(size)});
    durable += std::uint64_t(size);
    if (!send_all(leader, {reinterpret_cast<const char*>(&durable), sizeof durable})) std::exit(0);
  }
}

class replicated_log {
 public:
  explicit replicated_log(const std::string& directory) : log_(directory) {
    const int listener = listen_on(0);
    for (pollfd& follower : followers_) {
      const circular_log follower_log(directory);
      const int to_leader = connect_to(listener);
      const pid_t child = fork();
      if (child < 0) fail("start a follower");
      if (child == 0) {
        close(listener);
        follow(to_leader, follower_log);
      }
      close(to_leader);
      follower = {accept_from(listener), POLLIN, 0};
      pids_ += "," + std::to_string(child);
    }
    close(listener);
  }

  const std::string& pids() const { return pids_; }

  void commit(std::string_view batch) {
    proposed_ += batch.size();
    for (const pollfd& follower : followers_)
      if (!send_all(follower.fd, batch)) fail("send to a follower");
    log_.append(batch);
    while (acknowledged_ < proposed_) receive_acknowledgements();
  }

 private:
  void receive_acknowledgements() {
    if (poll(followers_.data(), followers_.size(), -1) < 0) fail("wait for the followers");
    for (const pollfd& follower : followers_) {
      if (follower.revents == 0) continue;
      const ssize_t size = recv(follower.fd, received_.data(), sizeof received_, 0);
      if (size <= 0 || size % 8 != 0) fail("receive an acknowledgement");
      acknowledged_ = std::max(acknowledged_, received_[std::size_t(size) / 8 - 1]);
    }
  }

  circular_log log_;
  std::array<pollfd, 2> followers_{};
  std::array<std::uint64_t, 512> received_{};
  std::string pids_ = std::to_string(getpid());
  std::uint64_t proposed_ = 0;
  std::uint64_t acknowledged_ = 0;
};

class server {
 public:
  explicit server(std::uint16_t port) : listener_(listen_on(port)) { watch(listener_); }

  [[noreturn]] void run(replicated_log& log) {
    std::array<epoll_event, 256> events{};
    for (;;) {
      const int count = epoll_wait(epoll_, events.data(), int(events.size()), -1);
      for (int i = 0; i < count; ++i) receive(events[std::size_t(i)].data.fd);
      if (!batch_.empty()) log.commit(batch_);
      batch_.clear();
      for (const int fd : waiting_) {
        std::string& replies = connections_[std::size_t(fd)].out;
        send_all(fd, replies);  // A broken connection is closed when it is next read.
        replies.clear();
      }
      waiting_.clear();
    }
  }

 private:
  struct connection {
    bool greeted = false;
    std::string in;
    std::string out;
  };

  void watch(int fd) {
    epoll_event event{};
    event.events = EPOLLIN;
    event.data.fd = fd;
    if (epoll_ctl(epoll_, EPOLL_CTL_ADD, fd, &event) != 0) fail("watch a socket");
    connections_.resize(std::max(connections_.size(), std::size_t(fd) + 1));
    connections_[std::size_t(fd)] = {};
  }

  void receive(int fd) {
    if (fd == listener_) return watch(accept_from(listener_));
    const ssize_t size = recv(fd, received_.data(), received_.size(), 0);
    if (size <= 0) {
      close(fd);
      return;
    }
    connection& client = connections_[std::size_t(fd)];
    client.in.append(received_.data(), std::size_t(size));
    const std::size_t used = prepare_replies(client);
    batch_.append(client.in, 0, used);
    client.in.erase(0, used);
    waiting_.push_back(fd);
  }

  /// Returns the size of the complete frames.
  std::size_t prepare_replies(connection& client) {
    decoder frames(client.in.data(), client.in.data() + client.in.size());
    std::size_t used = 0;
    for (auto frame = frames.text(); frames.good(); frame = frames.text()) {
      used += 4 + frame.size();
      if (client.greeted) {
        prepare_reply(client.out, decoder(frame.data(), frame.data() + frame.size()));
      } else {
        encoder(client.out).i32(0).i32(30000).i64(1).text(std::string(16, '\0')).flag(false);
        client.greeted = true;
      }
    }
    return used;
  }

  void prepare_reply(std::string& out, decoder request) {
    constexpr std::size_t stat_bytes_around_version = 32;
    encoder reply(out);
    reply.i32(request.i32()).i64(1).i32(zkload::ok);
    const std::int32_t operation = request.i32();
    if (operation == zkload::op_create || operation == zkload::op_sync) reply.text(request.text());
    if (operation == zkload::op_set_data || operation == zkload::op_exists) {
      out.append(stat_bytes_around_version, '\0');
      reply.i32(++version_);  // zkload checks that no two writes get the same version.
      out.append(stat_bytes_around_version, '\0');
    }
  }

  int listener_;
  int epoll_ = epoll_create1(0);
  std::int32_t version_ = 0;
  std::vector<connection> connections_;
  std::vector<char> received_ = std::vector<char>(256 << 10);
  std::string batch_;
  std::vector<int> waiting_;
};

}  // namespace

int main(int argc, char** argv) {
  const long port = argc == 3 ? std::strtol(argv[1], nullptr, 10) : 0;
  if (port <= 0 || port > UINT16_MAX) {
    std::fputs("usage: write_limit PORT DIRECTORY\n", stderr);
    return 2;
  }
  replicated_log log(argv[2]);
  server leader(static_cast<std::uint16_t>(port));
  std::puts(log.pids().c_str());
  std::fflush(stdout);
  leader.run(log);
}
