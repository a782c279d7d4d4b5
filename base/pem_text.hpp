#pragma once
/// PEM files as people save them. OpenSSL silently skips a block whose BEGIN line does not start in the first column.

#include <string>
#include <string_view>

namespace troupe {

/// Removes indentation and byte-order marks, and separates blocks that were joined without a line end. A block in a comment stays there.
/// Throws std::runtime_error, with a text that can follow the name of the file, if other text precedes a certificate on its line.
std::string pem_text(std::string_view bytes);

/// Throws std::runtime_error, which names the file.
std::string read_pem_file(const std::string& file);

}  // namespace troupe
