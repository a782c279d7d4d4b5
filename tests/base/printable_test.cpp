#include "base/printable.hpp"

#include <doctest/doctest.h>

using namespace troupe;

TEST_CASE("printable escapes control characters and invalid UTF-8, and leaves other text alone") {
  CHECK(printable("a\\b K\xC3\xB6ln \xC2\xA0\xF0\x9F\x8C\x8D") == "a\\b K\xC3\xB6ln \xC2\xA0\xF0\x9F\x8C\x8D");
  CHECK(printable("\x1b[2J\n\x7f") == "\\x1b[2J\\x0a\\x7f");
  CHECK(printable(std::string_view("\0", 1)) == "\\x00");
  CHECK(printable("\xC2\x9B") == "\\xc2\\x9b");
  CHECK(printable("\xC0\x9B\xE2\x82") == "\\xc0\\x9b\\xe2\\x82");
  CHECK(printable("\t\n", "\t") == "\t\\x0a");
}

TEST_CASE("printable_lines keeps line ends, but not a carriage return that would overwrite a line") {
  CHECK(printable_lines("a\r\nb\n\tc\rd") == "a\r\nb\n\tc\\x0dd");
}

TEST_CASE("printable_json escapes the control characters that JSON allows in strings") {
  CHECK(printable_json("{\"a\": \"\x7f\xC2\x9B\xC2\xA7\"}\n") == "{\"a\": \"\\u007f\\u009b\xC2\xA7\"}\n");
}
