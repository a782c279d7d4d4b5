#pragma once
/// Prepares a typed request in JSON for Cap'n Proto's parser, which would change its values. That parser rounds every number to a
/// double, splits surrogate pairs, and in release 0.9 misreads the letters of a \u escape.

#include <string>
#include <string_view>

namespace troupe::extension {

/// Returns the same object with unescaped characters, and with large integers as strings. Only Cap'n Proto can read the result, because
/// it may have raw control characters. A request that does not begin like a JSON object is returned as it is.
/// Throws request_failed for malformed JSON. A plug-in finds this function in the node, and its unit test in troupe::plugin_testing.
std::string exact_json(std::string_view request);

}  // namespace troupe::extension
