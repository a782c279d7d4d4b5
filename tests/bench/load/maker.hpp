/// What a mode needs before it can begin: znodes, made in order by one session, many under way.
#pragma once

#include <string>
#include <vector>

#include "session_loop.hpp"

namespace zkload {

class maker : public session_loop {
 public:
  using session_loop::session_loop;

  /// One that is there already gets the data, if any.
  void make(const std::string& path, std::uint64_t key = 0, std::size_t size = 0);
  void run();

 private:
  struct znode {
    std::string path;
    std::uint64_t key;
    std::size_t size;
  };

  void on_up(session& s) override;
  void on_reply(session& s, const pending& request, std::int32_t error, decoder& body) override;
  void more(session& s);

  std::vector<znode> todo_;
  std::size_t next_ = 0, done_ = 0;
};

/// After a sync, the number of children of --base.
std::int64_t count_children(const options& o);

}  // namespace zkload
