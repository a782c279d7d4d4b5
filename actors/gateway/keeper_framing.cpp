#include "actors/gateway/keeper_framing.hpp"

#include <algorithm>
#include <limits>

#include "schema/zookeeper.hpp"

namespace troupe::gateway {

namespace {

constexpr std::int32_t version_with_compression = 10;
constexpr std::int32_t version_with_long_xids = 11;
constexpr std::int32_t version_with_tracing = 12;

constexpr std::size_t max_tracing_context = 4'096;
constexpr std::size_t kept_translation = 64 << 10;

/// Negative xids have meanings of their own, so a large xid must not become one.
std::int32_t shorten_xid(std::int64_t xid) {
  return static_cast<std::int32_t>(xid < 0 ? xid : xid & std::numeric_limits<std::int32_t>::max());
}

/// A byte 0, or a byte 1 and four lines. 0 if it is incomplete.
std::size_t tracing_context_size(std::string_view bytes) {
  if (bytes.empty()) return 0;
  if (bytes.front() == 0) return 1;
  std::size_t end = 0;
  for (int line = 0; line < 4; ++line) {
    end = bytes.find('\n', end + 1);
    if (end == bytes.npos) return 0;
  }
  return end + 1;
}

}  // namespace

std::unique_ptr<keeper_framing> keeper_framing::for_handshake(std::string_view frame) {
  const auto version = jute::reader(frame).i32();
  if (version < version_with_compression || version > version_with_tracing) return nullptr;
  return std::make_unique<keeper_framing>(version);
}

keeper_framing::taken keeper_framing::take_handshake(std::string_view bytes, std::size_t size) {
  constexpr std::size_t version_size = 4;
  const auto flags = static_cast<std::size_t>(version_ - version_with_compression);
  if (bytes.size() < size + flags) return {};
  jute::reader in(bytes.substr(version_size));
  has_long_xids_ = version_ != version_with_tracing || in.boolean();
  if (version_ == version_with_compression || in.boolean())
    return {.refusal = "asked for ClickHouse's compression, which is not supported: turn off use_compression"};
  frame_.assign(version_size, '\0').append(bytes.substr(version_size + flags, size - version_size));
  handshake_taken_ = true;
  return {size + flags, frame_};
}

keeper_framing::taken keeper_framing::take(std::string_view bytes, std::size_t size) {
  if (!handshake_taken_) return take_handshake(bytes, size);
  auto consumed = size;
  if (version_ > version_with_long_xids) {
    const auto rest = bytes.substr(size, max_tracing_context);
    const auto context = tracing_context_size(rest);
    if (context == 0)
      return {.refusal = rest.size() == max_tracing_context ? "sent a tracing context of over 4 KiB" : nullptr};
    consumed += context;
  }
  if (!has_long_xids_) return {consumed, bytes.substr(0, size)};

  jute::reader in(bytes.substr(0, size));
  const auto xid = in.i64();
  const auto request = in.rest();
  const auto op = static_cast<zk::op>(in.i32());
  if (!in.ok()) return {.refusal = "sent a request without a header"};
  // The reply to a ping has a fixed xid, and negative xids stay as they are.
  if (op != zk::op::ping && xid >= 0) xids_.push_back(xid);
  if (frame_.capacity() > kept_translation) std::string().swap(frame_);
  frame_.clear();
  jute::writer(frame_).i32(shorten_xid(xid));
  frame_.append(request);
  return {consumed, frame_};
}

/// Nearly always the oldest: only replies to authentication overtake others.
std::int64_t keeper_framing::restore_xid(std::int32_t xid) {
  if (xid < 0) return xid;
  const auto found =
      std::find_if(xids_.begin(), xids_.end(), [xid](std::int64_t one) { return shorten_xid(one) == xid; });
  if (found == xids_.end()) return xid;
  const auto original = *found;
  xids_.erase(found);
  return original;
}

void keeper_framing::append(std::string_view frames, std::string& out) {
  jute::writer translated(out);
  for (jute::reader all(frames); !all.at_end();) {
    jute::reader in(all.buffer());
    const auto first = in.i32();  // the xid, or the version of a ConnectResponse
    const auto at = translated.begin_frame();
    if (!handshake_answered_) {
      translated.i32(version_);
    } else if (has_long_xids_) {
      translated.i64(restore_xid(first));
    } else {
      translated.i32(first);
    }
    handshake_answered_ = true;
    out.append(in.rest());
    translated.end_frame(at);
  }
}

}  // namespace troupe::gateway
