#pragma once
/// A bundle is a directory with a program, its libraries and their dynamic loader. Scripts in its bin/ start the loader in lib/, so
/// /proc/self/exe is the loader, and the paths that are compiled into the libraries are those of another distribution.

#include <filesystem>
#include <string>

namespace troupe {

/// Empty unless this process runs from a bundle.
std::filesystem::path bundle_directory();

/// The file that starts this program again.
std::filesystem::path own_program();

/// `configured`, unless it is empty. In a bundle the default is the host's file of CA certificates. An empty result leaves the choice
/// to the TLS library.
std::string ca_file_or_default(const std::string& configured);

}  // namespace troupe
