#include "base/secret_file.hpp"

#include <doctest/doctest.h>

TEST_CASE("a secret or password is the same however its file was saved") {
  using namespace std::string_view_literals;
  for (const auto bytes : {"xy"sv, "xy\r\n\r\n"sv, "\nxy\r"sv, "\xef\xbb\xbfxy\n"sv, "\xff\xfex\0y\0\n\0"sv}) {
    CHECK(troupe::secret_text(bytes) == "xy");
    CHECK(troupe::password_text(bytes) == "xy");
  }
  CHECK(troupe::secret_text(" x y\t\xc2\xa0\n") == "x y");
  CHECK(troupe::password_text(" x y \n") == " x y ");
  CHECK_THROWS_WITH(troupe::read_secret_file("/"), doctest::Contains("/: cannot be read"));
}
