// A typed call reaches its handler with the values that were sent, in JSON and in the binary form.

#include <doctest/doctest.h>

#include <format>
#include <limits>
#include <nlohmann/json.hpp>
#include <troupe/plugin.hpp>
#include <troupe/plugin_testing.hpp>

#include "tests/parsers/random_input.hpp"
#include "values.capnp.h"

namespace troupe::testing {
namespace {

using values::All;

/// Replies with the request, after it has called one getter `uint32` times if `flag` is set.
struct echo_type final : extension::typed_request_type<All, All> {
  echo_type() : typed_request_type({.name = "echo", .version = 1, .read_only = true, .bounds = {}}) {}
  void handle(All::Reader request, All::Builder reply, extension::request_context&) override {
    for (std::uint32_t i = 0; request.getFlag() && i < request.getUint32(); ++i) request.getText();
    reply.initList(1).setWithCaveats(0, request);
  }
};

struct untyped_echo final : extension::request_type {
  const extension::description& about() const override { return what; }
  std::string handle(std::string_view request, extension::request_context&) override { return std::string(request); }
  extension::description what{.name = "untyped", .version = 1, .read_only = true, .bounds = {}};
};

struct echo_fixture {
  echo_fixture() {
    tree.add(std::make_shared<echo_type>());
    tree.add(std::make_shared<untyped_echo>());
  }

  /// What the handler has got in the field, or null if the call was refused as malformed.
  nlohmann::json received(std::string_view field, std::string_view json_value) try {
    const auto reply = tree.call({"echo", std::format(R"({{"{}": {}}})", field, json_value)});
    return nlohmann::json::parse(reply.bytes).at("list").at(0).at(field);
  } catch (const client::failure& error) {
    REQUIRE(error.is(zk::err::marshalling_error));
    return nullptr;
  }

  /// Empty if the call was refused. Cap'n Proto writes 64-bit integers as strings.
  std::string received_digits(std::string_view field, std::string_view json_value) {
    const auto value = received(field, json_value);
    if (value.is_null()) return {};
    return value.is_string() ? value.get<std::string>() : value.dump();
  }

  template <class Integer>
  void check_integers(std::string_view field, std::string_view below_min, std::string_view above_max) {
    CAPTURE(field);
    const auto check = [&](Integer value) {
      const auto digits = std::to_string(value);
      REQUIRE(received_digits(field, digits) == digits);
      REQUIRE(received_digits(field, '"' + digits + '"') == digits);
    };
    using limits = std::numeric_limits<Integer>;
    for (int distance = 0; distance < 3; ++distance) {
      check(static_cast<Integer>(limits::min() + distance));
      check(static_cast<Integer>(limits::max() - distance));
      check(static_cast<Integer>((std::int64_t{1} << 53) - 1 + distance));
      check(static_cast<Integer>(-(std::int64_t{1} << 53) + 1 - distance));
    }
    for_each_seed([&](random_input& random) {
      check(static_cast<Integer>(random.one_in(2) ? random.number() : ~random.number()));
    });
    CHECK(received_digits(field, below_min).empty());
    CHECK(received_digits(field, above_max).empty());
  }

  memory_tree tree;
};

/// As Python's json.dumps writes it, or with capital digits.
std::string escaped(char32_t letter, bool in_capitals) {
  const auto unit = [&](std::uint32_t value) {
    return in_capitals ? std::format("\\u{:04X}", value) : std::format("\\u{:04x}", value);
  };
  if (letter < 0x10000) return unit(letter);
  return unit(0xd800 + ((letter - 0x10000) >> 10)) + unit(0xdc00 + (letter & 0x3ff));
}

std::string in_utf8(char32_t letter) {
  if (letter < 0x80) return {static_cast<char>(letter)};
  std::string bytes;
  std::uint32_t room = 0x40;  // for the bits in the first byte
  for (; letter >= room; letter >>= 6, room >>= 1) bytes.insert(0, 1, static_cast<char>(0x80 | (letter & 0x3f)));
  return static_cast<char>(0x100 - 2 * room + letter) + bytes;
}

bool is_surrogate(char32_t letter) { return letter >= 0xd800 && letter <= 0xdfff; }

}  // namespace

TEST_CASE_FIXTURE(echo_fixture, "every character of Unicode arrives from its JSON escape") {
  constexpr char32_t per_call = 0x2000;
  for (char32_t first = 0; first <= 0x10ffff; first += per_call) {
    CAPTURE(static_cast<std::uint32_t>(first));
    std::string json;
    std::string text;
    for (auto letter = first; letter < first + per_call; ++letter) {
      if (is_surrogate(letter)) continue;
      json += escaped(letter, false);
      text += in_utf8(letter);
    }
    REQUIRE((received("text", '"' + json + '"') == text));
  }
}

TEST_CASE_FIXTURE(echo_fixture, "a text arrives unchanged in any mix of escaped and raw characters") {
  for_each_seed([&](random_input& random) {
    std::string json;
    std::string text;
    for (auto length = random.below(20); length > 0; --length) {
      const auto letter = static_cast<char32_t>(random.below(random.one_in(2) ? 0x80 : 0x110000 >> random.below(10)));
      if (is_surrogate(letter)) continue;
      const auto shortest = nlohmann::json(in_utf8(letter)).dump();
      json += random.one_in(2) ? escaped(letter, random.one_in(2)) : shortest.substr(1, shortest.size() - 2);
      text += in_utf8(letter);
    }
    CAPTURE(json);
    REQUIRE((received("text", '"' + json + '"') == text));
    REQUIRE_NOTHROW(received("text", random.mutated('"' + json + '"')));
  });
}

TEST_CASE_FIXTURE(echo_fixture, "an integer arrives exactly up to the limits of its type, and is refused past them") {
  check_integers<std::int8_t>("int8", "-129", "128");
  check_integers<std::int16_t>("int16", "-32769", "32768");
  check_integers<std::int32_t>("int32", "-2147483649", "2147483648");
  check_integers<std::int64_t>("int64", "-9223372036854775809", "9223372036854775808");
  check_integers<std::uint8_t>("uint8", "-1", "256");
  check_integers<std::uint16_t>("uint16", "-1", "65536");
  check_integers<std::uint32_t>("uint32", "-1", "4294967296");
  check_integers<std::uint64_t>("uint64", "-1", "18446744073709551616");
  CHECK(received_digits("int64", "1e3") == "1000");
  CHECK(received_digits("int64", "1879432145678901249.0").empty());
}

TEST_CASE_FIXTURE(echo_fixture,
                  "other values keep their meaning, malformed JSON is refused, and an untyped call keeps its bytes") {
  for (const auto* number : {"0.1", "-2.5e-7", "1e18", "1879432145678901249", "1e300"})
    CHECK(received("float64", number).get<double>() == std::stod(number));
  const auto list = received("list", R"([{}, {"flag": true, "nothing": null, "list": []}, {"list": [{"int8": 1}]}])");
  CHECK(list.at(1).at("flag").get<bool>());
  CHECK(list.at(2).at("list").at(0).at("int8").get<int>() == 1);
  for (const auto* text : {R"("\ud83d")", R"("\ude00x")", "\"\xfc\"", R"("a"} {)"})
    CHECK(received("text", text).is_null());
  CHECK(received("list", std::string(100'000, '[') + std::string(100'000, ']')).is_null());
  const std::string own_format = R"({"a": "\u00fc", "b": 1879432145678901249} and more)";
  CHECK(tree.call({"untyped", own_format}).bytes == own_format);
}

TEST_CASE_FIXTURE(echo_fixture, "a handler and its caller may call a getter as often as they like") {
  client::typed_call<All, All> call("echo");
  const std::string text(100'000, 'x');
  call->setText(text);
  call->setFlag(true);
  call->setUint32(2000);
  const auto reply = tree.call(call);
  for (int i = 0; i < 2000; ++i) REQUIRE(reply->getList()[0].getText().size() == text.size());
}

TEST_CASE_FIXTURE(echo_fixture, "a small request that stands for a huge one is refused") {
  client::typed_call<All, All> call("echo");
  call->initVoids(100'000'000);
  CHECK_THROWS_WITH(tree.call(call), doctest::Contains("cannot be read"));
}

TEST_CASE_FIXTURE(echo_fixture, "the request of a typed_call that is reused does not grow") {
  client::typed_call<All, All> call("echo");
  const std::string text(1000, 'x');
  call->setText(text);
  const auto first = call.encoded().request;
  for (int i = 0; i < 1000; ++i) call->setText(text);
  CHECK(call.encoded().request.size() == first.size());
  CHECK(tree.call(call)->getList()[0].getText().size() == text.size());
}

}  // namespace troupe::testing
