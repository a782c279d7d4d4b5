#include <doctest/doctest.h>

#include "tools/shell/session.hpp"

namespace troupe::tools::cli {

TEST_CASE("no error code of ZooKeeper's protocol is printed as a number") {
  for (const int code : {-1,   -2,   -3,   -4,   -5,   -6,   -7,   -8,   -12,  -13,  -14,  -100, -101, -102, -103, -108,
                         -110, -111, -112, -113, -114, -115, -118, -119, -120, -121, -122, -123, -124, -125, -127}) {
    CAPTURE(code);
    const auto error = static_cast<zk::err>(code);
    CHECK(zkclient::text_of(error).find(std::to_string(code)) == std::string::npos);
    CHECK(std::string(refusal(error, "/a").what()).find(std::to_string(code)) == std::string::npos);
  }
  CHECK(zkclient::text_of(zk::err::system_error).find("disk space") != std::string::npos);
}

TEST_CASE("a code that the protocol does not define is printed with that explanation") {
  CHECK(zkclient::text_of(static_cast<zk::err>(-999)).find("-999, which") != std::string::npos);
}

}  // namespace troupe::tools::cli
