#pragma once
/// A typed call or question names the structs of its request and reply, so that it reaches only a handler of the same structs.
///
/// The id of the request follows the message. The id of the reply and the version are the message's last segment, to which nothing
/// points.

#include <capnp/message.h>
#include <capnp/serialize.h>
#include <endian.h>

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "schema/jute.hpp"

namespace troupe {

/// 0 means that the sender has not named the value.
struct request_tag {
  std::uint64_t request = 0;
  std::uint64_t reply = 0;
  std::uint16_t version = 0;
};

namespace tag_format {

inline constexpr std::string_view struct_mark = "\377schema\377";
inline constexpr std::string_view segment_mark = "\377replies";
inline constexpr std::size_t segment_words = 3;

/// Returns 0 unless `bytes` begins with the segment table of a Cap'n Proto message.
inline std::uint64_t message_size(std::string_view bytes) {
  const auto entry = [&](std::uint64_t index) -> std::uint64_t {
    std::uint32_t value = 0;
    bytes.copy(reinterpret_cast<char*>(&value), sizeof value, index * sizeof value);
    return le32toh(value);
  };
  const auto segments = entry(0) + 1;
  auto words = segments / 2 + 1;
  if (words * sizeof(capnp::word) >= bytes.size()) return 0;
  for (std::uint64_t i = 1; i <= segments; ++i) words += entry(i);
  return words * sizeof(capnp::word);
}

}  // namespace tag_format

/// The answer to a typed question has only this part of a tag.
inline void append_struct_id(std::string& message, std::uint64_t id) {
  jute::writer(message).i64(static_cast<std::int64_t>(id));
  message += tag_format::struct_mark;
}

/// Removes the id from `bytes`. Returns 0 if there is none.
inline std::uint64_t take_struct_id(std::string_view& bytes) {
  const auto size = tag_format::message_size(bytes);
  if (size == 0 || size > bytes.size()) return 0;
  jute::reader tail(bytes.substr(size));
  const auto id = static_cast<std::uint64_t>(tail.i64());
  if (!tail.ok() || tail.rest() != tag_format::struct_mark) return 0;
  bytes = bytes.substr(0, size);
  return id;
}

inline std::string tagged_request(capnp::MessageBuilder& message, const request_tag& tag) {
  std::string values;
  jute::writer out(values);
  out.i64(static_cast<std::int64_t>(tag.reply));
  out.i64(tag.version);
  values += tag_format::segment_mark;
  std::array<std::uint64_t, tag_format::segment_words> aligned{};
  values.copy(reinterpret_cast<char*>(aligned.data()), sizeof aligned);

  const auto own = message.getSegmentsForOutput();
  std::vector<kj::ArrayPtr<const capnp::word>> segments(own.begin(), own.end());
  segments.emplace_back(reinterpret_cast<const capnp::word*>(aligned.data()), aligned.size());
  const auto words = capnp::messageToFlatArray(kj::arrayPtr(segments.data(), segments.size()));
  std::string request(words.asChars().begin(), words.asChars().size());
  append_struct_id(request, tag.request);
  return request;
}

/// Leaves only the message in `request`.
inline request_tag take_request_tag(std::string_view& request) {
  constexpr auto segment_bytes = tag_format::segment_words * sizeof(capnp::word);
  request_tag tag{.request = take_struct_id(request)};
  if (tag.request == 0 || request.size() < segment_bytes || !request.ends_with(tag_format::segment_mark)) return tag;
  jute::reader values(request.substr(request.size() - segment_bytes));
  tag.reply = static_cast<std::uint64_t>(values.i64());
  tag.version = static_cast<std::uint16_t>(values.i64());
  return tag;
}

}  // namespace troupe
