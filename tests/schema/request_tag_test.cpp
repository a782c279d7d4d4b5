#include "schema/request_tag.hpp"

#include <doctest/doctest.h>

#include <random>

#include "schema/request_types.capnp.h"

using namespace troupe;

TEST_CASE("a tag reads back, follows the message, and is not found in a part of the bytes") {
  const auto seed = std::random_device()();
  CAPTURE(seed);
  std::mt19937_64 random(seed);
  for (int round = 0; round < 300; ++round) {
    const std::string path(random() % 200, 'p');
    capnp::MallocMessageBuilder builder(1 + random() % 32);  // A small first segment gives several segments.
    builder.initRoot<wire::ListRequest>().setPath(path);
    const request_tag sent{random() | 1, random(), static_cast<std::uint16_t>(random())};
    auto bytes = tagged_request(builder, sent);

    std::string_view message = bytes;
    const auto read = take_request_tag(message);
    REQUIRE(read.request == sent.request);
    REQUIRE(read.reply == sent.reply);
    REQUIRE(read.version == sent.version);
    REQUIRE(message.size() == bytes.size() - 16);
    auto words = kj::heapArray<capnp::word>(message.size() / sizeof(capnp::word));
    message.copy(words.asChars().begin(), message.size());
    capnp::FlatArrayMessageReader reader(words);
    REQUIRE((reader.getEnd() == words.end()));
    REQUIRE(reader.getRoot<wire::ListRequest>().getPath().cStr() == path);

    auto part = std::string_view(bytes).substr(0, random() % bytes.size());
    const auto size = part.size();
    REQUIRE(take_request_tag(part).request == 0);
    REQUIRE(part.size() == size);

    bytes[random() % 16] = static_cast<char>(random());
    message = bytes;
    const bool is_tagged = take_request_tag(message).request != 0;
    REQUIRE(message.size() == bytes.size() - (is_tagged ? 16 : 0));
  }
}
