#include "options.hpp"

#include <netdb.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string_view>

#include "support.hpp"

namespace zkload {
namespace {

const char help_text[] =
    R"(usage: zkload [MODE] [OPTIONS] HOST:PORT[,HOST:PORT...]
modes (default: closed- or open-loop load):
  --fill N             make N nodes, 1000 to a directory (with --verify: read them back and check)
  --sessions N         open N idle sessions, keep them for --seconds (with --hang-up: without their connections, and come back to each)
  --watch-fanout W     W data watches over --clients sessions: time to the last notification
  --ephemeral-churn    open a session, make an ephemeral node, close, again
  --failover           closed-loop creates while something else kills servers; reads every acked node back
  --stale-reads        write at one server, then read at another: counts old values for each pair of servers
  --wait-read PATH     try until PATH can be read (give up after --seconds)
  --directory N        make N nodes in one directory, list it, delete them (with --take: the first half by troupe.queue-take)
  --ephemerals N       one session makes N ephemeral nodes in one directory, and closes
  --workload NAME      an application of tests/bench/results.md, at --scale F (1), on an empty server (with --clean-up: empties it again)
options (defaults):
  --clients N (32)  --depth N (1)  --size BYTES (100)  --keys N (10000)  --seconds S (10)  --warmup S (3)
  --mix create=P,set=P,get=P,children=P,exists=P,sync=P,delete=P  percent, together 100 (get=100)
  --rate OPS (0: closed loop)  --timeout MS (30000)  --dial N handshakes at once (32)
  --rounds N (10)  --gap-ms MS (100)  --base PATH (/zkload)  --pids P,P: servers to charge CPU and RSS to
  --seed N (1)  --no-check-data: don't look into the values
  --filled: the --keys of a load are the znodes that --fill has made  --requests N: a load ends early after N requests
  --plugin: in a load, create calls bench.create and exists calls bench.nothing (bench_plugin.cpp)
  --tls-ca FILE: connect with TLS  --tls-certificate FILE: the certificate and key of the clients, in PEM
  --latencies FILE: of a load, for each request two u64: when it began (CLOCK_MONOTONIC), and how long it took, in ns
The JSON line goes to stdout, a human line to stderr. Exit status 1: violations, 2: could not run.
)";

[[noreturn]] void usage() {
  std::fputs(help_text, stderr);
  std::exit(2);
}

std::vector<std::string> split(const std::string& list) {
  std::vector<std::string> parts;
  for (std::size_t at = 0; at < list.size();) {
    std::size_t end = std::min(list.find(',', at), list.size());
    parts.push_back(list.substr(at, end - at));
    at = end + 1;
  }
  return parts;
}

sockaddr_in parse_server(const std::string& text) {
  std::size_t colon = text.rfind(':');
  if (colon == std::string::npos) die("not HOST:PORT: " + text);
  addrinfo hint{};
  hint.ai_family = AF_INET;
  hint.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (getaddrinfo(text.substr(0, colon).c_str(), text.substr(colon + 1).c_str(), &hint, &found) != 0) {
    die("can't resolve " + text);
  }
  sockaddr_in address{};
  std::memcpy(&address, found->ai_addr, sizeof address);
  freeaddrinfo(found);
  return address;
}

std::array<unsigned, kinds> parse_mix(const std::string& text) {
  std::array<unsigned, kinds> mix{};
  unsigned sum = 0;
  for (const std::string& part : split(text)) {
    std::size_t equals = part.find('=');
    auto name = std::find(kind_names.begin(), kind_names.end(), part.substr(0, equals));
    if (name == kind_names.end() || equals == std::string::npos) die("unknown --mix: " + text);
    auto percent = unsigned(std::strtoul(part.c_str() + equals + 1, nullptr, 10));
    mix[std::size_t(name - kind_names.begin())] = percent;
    sum += percent;
  }
  if (sum != 100) die("--mix must add up to 100");
  return mix;
}

class parser {
 public:
  parser(int count, char** words) : words_(words + 1, words + count) {}

  options parse() {
    while (at_ < words_.size() && words_[at_].rfind("--", 0) == 0) {
      name_ = words_[at_++].substr(2);
      if (!parse_mode() && !parse_number() && !parse_other()) usage();
    }
    if (at_ + 1 != words_.size()) usage();
    for (const std::string& server : split(words_[at_])) result_.servers.push_back(parse_server(server));
    if (result_.servers.empty()) usage();
    if (result_.filled && result_.mix[children_kind] > 0) die("--filled does not support children in --mix");
    return result_;
  }

 private:
  std::string value() {
    if (at_ == words_.size()) die("--" + name_ + " takes a value");
    return words_[at_++];
  }
  std::uint64_t number() { return std::strtoull(value().c_str(), nullptr, 10); }

  bool parse_mode() {
    constexpr std::array<std::string_view, 3> alone = {"ephemeral-churn", "failover", "stale-reads"};
    constexpr std::array<std::string_view, 7> with_value = {"fill",      "sessions",   "watch-fanout", "wait-read",
                                                            "directory", "ephemerals", "workload"};
    bool takes_value = std::find(with_value.begin(), with_value.end(), name_) != with_value.end();
    if (!takes_value && std::find(alone.begin(), alone.end(), name_) == alone.end()) return false;
    result_.mode = name_;
    if (takes_value) {
      result_.path = value();
      result_.n = std::strtoull(result_.path.c_str(), nullptr, 10);
    }
    return true;
  }

  /// Those that are 1 at least.
  bool parse_number() {
    struct entry {
      std::string_view name;
      unsigned options::*member;
    };
    constexpr std::array<entry, 6> numbers = {{{"clients", &options::clients},
                                               {"depth", &options::depth},
                                               {"timeout", &options::timeout_ms},
                                               {"dial", &options::dial},
                                               {"rounds", &options::rounds},
                                               {"gap-ms", &options::gap_ms}}};
    const auto* found = std::find_if(numbers.begin(), numbers.end(), [&](const entry& e) { return e.name == name_; });
    if (found == numbers.end()) return false;
    result_.*found->member = unsigned(std::max<std::uint64_t>(1, number()));
    return true;
  }

  bool parse_other() {
    if (name_ == "help") {
      std::fputs(help_text, stdout);
      std::exit(0);
    }
    if (name_ == "size") {
      result_.size = number();
    } else if (name_ == "keys") {
      result_.keys = std::max<std::uint64_t>(1, number());
    } else if (name_ == "rate") {
      result_.rate = number();
    } else if (name_ == "requests") {
      result_.requests = number();
    } else if (name_ == "filled") {
      result_.filled = true;
    } else if (name_ == "seed") {
      result_.seed = number();
    } else if (name_ == "seconds") {
      result_.seconds = std::strtod(value().c_str(), nullptr);
    } else if (name_ == "warmup") {
      result_.warmup = std::strtod(value().c_str(), nullptr);
    } else if (name_ == "scale") {
      result_.scale = std::strtod(value().c_str(), nullptr);
    } else if (name_ == "clean-up") {
      result_.clean_up = true;
    } else if (name_ == "mix") {
      result_.mix = parse_mix(value());
    } else if (name_ == "base") {
      result_.base = value();
    } else if (name_ == "latencies") {
      result_.latencies = value();
    } else if (name_ == "tls-ca") {
      result_.tls_ca = value();
    } else if (name_ == "tls-certificate") {
      result_.tls_certificate = value();
    } else if (name_ == "plugin") {
      result_.plugin = true;
    } else if (name_ == "verify") {
      result_.verify = true;
    } else if (name_ == "take") {
      result_.take = true;
    } else if (name_ == "hang-up") {
      result_.hang_up = true;
    } else if (name_ == "no-check-data") {
      result_.check_data = false;
    } else if (name_ == "pids") {
      for (const std::string& pid : split(value())) result_.pids.push_back(int(std::strtol(pid.c_str(), nullptr, 10)));
    } else {
      return false;
    }
    return true;
  }

  std::vector<std::string> words_;
  std::size_t at_ = 0;
  std::string name_;
  options result_;
};

}  // namespace

options parse_options(int count, char** words) { return parser(count, words).parse(); }

}  // namespace zkload
