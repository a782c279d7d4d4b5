/// Requests as values, which can be repeated and combined into multis. Each knows the size of its correct reply.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "wire.hpp"

namespace zkload {

struct operation {
  opcode code = op_ping;
  std::string body{};
  std::size_t reply_bytes = 0;  ///< without the header; a failed multi has another size
  std::string reply_start{};
  std::string watches{};  ///< a path, or empty
  std::vector<std::string> creates{};
  std::vector<std::string> deletes{};
  bool may_fail = false;
};

namespace ops {

/// A value starts with its `tag`, which `get` checks. `create` writes the tag 0.
operation create(const std::string& path, std::size_t size = 0, bool ephemeral = false);
operation set(const std::string& path, std::size_t size, std::uint64_t tag = 0);
operation get(const std::string& path, std::size_t size, bool watch = false, std::uint64_t tag = 0);
operation exists(const std::string& path);
operation list(const std::string& path, std::size_t children, std::size_t name_bytes, bool watch = false);
operation remove(const std::string& path);
operation check(const std::string& path);
operation watch_recursively(const std::string& path);
operation set_watches(std::int64_t zxid, const std::set<std::string>& data, const std::set<std::string>& children,
                      const std::set<std::string>& recursive);
/// A multiRead if the parts are reads.
operation multi(const std::vector<operation>& parts);

}  // namespace ops
}  // namespace zkload
