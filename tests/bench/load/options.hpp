/// The command line.
#pragma once

#include <netinet/in.h>

#include <array>
#include <cstdint>
#include <string>
#include <vector>

namespace zkload {

/// What a request is for. Those before `kinds` can be asked for by --mix; the others are the modes' own.
enum kind : std::uint32_t {
  create_kind,
  set_kind,
  get_kind,
  children_kind,
  exists_kind,
  sync_kind,
  delete_kind,
  kinds,
  close_kind,
  call_kind,
  encoded_kind,
  ready_kind,      ///< the sync that a session begins with
  directory_kind,  ///< the create of a znode that others go into
};
constexpr std::array<const char*, kinds> kind_names = {"create", "set", "get", "children", "exists", "sync", "delete"};

struct options {
  std::vector<sockaddr_in> servers;
  std::string mode = "load";
  std::string base = "/zkload";
  std::string path;             ///< the mode's own value,
  std::uint64_t n = 0;          ///< and what it is as a number
  std::string latencies;        ///< a file
  std::string tls_ca;           ///< a PEM file; empty: no TLS
  std::string tls_certificate;  ///< a PEM file with the key
  unsigned clients = 32;
  unsigned depth = 1;
  unsigned dial = 32;
  unsigned timeout_ms = 30000;
  unsigned rounds = 10;
  unsigned gap_ms = 100;
  std::size_t size = 100;
  std::uint64_t keys = 10000;
  std::uint64_t rate = 0;
  std::uint64_t requests = UINT64_MAX;
  std::uint64_t seed = 1;
  double seconds = 10;
  double warmup = 3;
  double scale = 1;
  std::array<unsigned, kinds> mix = {0, 0, 100};
  bool filled = false;
  bool plugin = false;
  bool verify = false;
  bool clean_up = false;
  bool take = false;
  bool hang_up = false;
  bool check_data = true;
  std::vector<int> pids;
};

/// Ends the program if there is nothing to run: with the help on stdout if that is what was asked for.
options parse_options(int count, char** words);

}  // namespace zkload
