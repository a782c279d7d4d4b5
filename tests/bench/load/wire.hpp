/// ZooKeeper's client protocol as bytes: frames of big-endian numbers and counted strings (jute).
#pragma once

#include <arpa/inet.h>

#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <utility>

namespace zkload {

enum error_code : std::int32_t { ok = 0, node_exists = -110, session_expired = -112 };
enum opcode : std::int32_t {
  op_create = 1,
  op_delete = 2,
  op_exists = 3,
  op_get_data = 4,
  op_set_data = 5,
  op_get_children = 8,
  op_sync = 9,
  op_ping = 11,
  op_check = 13,
  op_multi = 14,
  op_multi_read = 22,
  op_set_watches2 = 105,
  op_add_watch = 106,
  op_close_session = -11,
};
constexpr std::int32_t all_permissions = 31;
/// Replies to no request of ours.
enum special_xid : std::int32_t { event_xid = -1, ping_xid = -2 };

/// What the checks look at; the rest of a znode's Stat is read and left.
struct node_stat {
  std::int32_t version = 0;
  std::int32_t data_length = 0;
  std::int32_t children = 0;
};

/// Past the end it yields zeros and is no longer good, so that a reader asks once, at the end.
class decoder {
 public:
  decoder(const char* begin, const char* end) : at_(begin), end_(end) {}

  bool good() const { return good_; }
  bool done() const { return good_ && at_ == end_; }

  std::int32_t i32() { return std::int32_t(number(4)); }
  std::int64_t i64() { return std::int64_t(number(8)); }
  std::string_view text() {
    std::int32_t size = i32();
    if (size == -1) return {};  // a null string
    if (size < 0 || size > end_ - at_) {
      fail();
      return {};
    }
    at_ += size;
    return {at_ - size, std::size_t(size)};
  }
  std::string_view rest() { return {std::exchange(at_, end_), end_}; }
  node_stat stat() {
    node_stat s;
    skip(4 * 8);  // czxid, mzxid, ctime, mtime
    s.version = i32();
    skip(4 + 4 + 8);  // cversion, aversion, ephemeralOwner
    s.data_length = i32();
    s.children = i32();
    skip(8);  // pzxid
    return s;
  }

 private:
  void fail() {
    good_ = false;
    at_ = end_;
  }
  void skip(std::ptrdiff_t size) {
    if (end_ - at_ < size) return fail();
    at_ += size;
  }
  std::uint64_t number(std::ptrdiff_t size) {
    if (end_ - at_ < size) {
      fail();
      return 0;
    }
    std::uint64_t v = 0;
    for (; size > 0; --size) v = v << 8 | std::uint8_t(*at_++);
    return v;
  }

  const char *at_, *end_;
  bool good_ = true;
};

/// Appends fields to a buffer.
class field_writer {
 public:
  explicit field_writer(std::string& out) : out_(out) {}

  field_writer& i32(std::int32_t v) {
    std::uint32_t bytes = htonl(std::uint32_t(v));
    out_.append(reinterpret_cast<const char*>(&bytes), 4);
    return *this;
  }
  field_writer& i64(std::int64_t v) { return i32(std::int32_t(v >> 32)).i32(std::int32_t(v)); }
  field_writer& text(std::string_view s) {
    i32(std::int32_t(s.size()));
    out_.append(s);
    return *this;
  }
  field_writer& flag(bool v) {
    out_.push_back(char(v));
    return *this;
  }

 protected:
  std::string& out_;
};

/// Appends one frame to a buffer; its length is filled in when the encoder goes.
class encoder : public field_writer {
 public:
  explicit encoder(std::string& out) : field_writer(out), begin_(out.size()) { i32(0); }
  encoder(const encoder&) = delete;
  encoder& operator=(const encoder&) = delete;
  ~encoder() {
    std::uint32_t size = htonl(std::uint32_t(out_.size() - begin_ - 4));
    std::memcpy(out_.data() + begin_, &size, 4);
  }

 private:
  std::size_t begin_;
};

}  // namespace zkload
