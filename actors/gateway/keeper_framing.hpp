#pragma once
/// The frames of a ClickHouse client that asks for protocol version 11 (64-bit xids) or 12 (tracing), translated to and
/// from ZooKeeper's. Nothing beyond the gateway sees a difference.
///
/// The client sends bytes that the frame's length does not count: flags after the version in the handshake, and with
/// version 12 a tracing context after each request.

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>

namespace troupe::gateway {

class keeper_framing {
 public:
  /// Null if a ConnectRequest that begins like this is ZooKeeper's.
  static std::unique_ptr<keeper_framing> for_handshake(std::string_view frame);
  explicit keeper_framing(std::int32_t version) : version_(version) {}

  struct taken {
    std::size_t consumed = 0;       ///< 0: more bytes are needed
    std::string_view frame{};       ///< ZooKeeper's; valid until the next call
    const char* refusal = nullptr;  ///< why the connection must be closed
  };
  /// `bytes` follow a length field that said `size`, and are at least so many.
  taken take(std::string_view bytes, std::size_t size);
  /// Appends whole ZooKeeper frames, lengths included, to `out` in the client's form.
  void append(std::string_view frames, std::string& out);

 private:
  taken take_handshake(std::string_view bytes, std::size_t size);
  std::int64_t restore_xid(std::int32_t);

  const std::int32_t version_;
  bool has_long_xids_ = false;
  bool handshake_taken_ = false;
  bool handshake_answered_ = false;
  std::deque<std::int64_t> xids_;  ///< of unanswered requests, which flow control limits
  std::string frame_;
};

}  // namespace troupe::gateway
