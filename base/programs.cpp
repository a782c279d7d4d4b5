#include "base/programs.hpp"

#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

#include "base/child_process.hpp"
#include "base/text.hpp"
#include "base/unique_fd.hpp"

namespace troupe {

namespace {

/// Unlike a pipe, a file in memory never blocks. Unlike a temporary file, it leaves no secret on a disk.
unique_fd memory_file(const std::string& content) {
  unique_fd file(::memfd_create("troupe-program", MFD_CLOEXEC));
  if (file.get() < 0 || ::pwrite(file.get(), content.data(), content.size(), 0) != std::ssize(content))
    throw std::system_error(errno, std::generic_category(), "cannot create a file in memory");
  return file;
}

}  // namespace

program_result run_program(const std::vector<std::string>& words, const std::optional<std::string>& input) {
  const auto in = memory_file(input.value_or(""));
  const auto out = memory_file("");
  spawn_options options{.program = "/usr/bin/env", .arguments = {"env"}};
  options.arguments.insert(options.arguments.end(), words.begin(), words.end());
  options.input = input ? in.get() : spawn_options::inherit;
  options.output = out.get();
  program_result result;
  if (::waitpid(spawn_process(options), &result.status, 0) < 0)
    throw std::system_error(errno, std::generic_category(), "cannot wait for " + words.front());
  result.output.resize(static_cast<std::size_t>(::lseek(out.get(), 0, SEEK_END)));
  if (::pread(out.get(), result.output.data(), result.output.size(), 0) != std::ssize(result.output))
    throw std::system_error(errno, std::generic_category(), "cannot read the output of " + words.front());
  return result;
}

std::string output_of_program(const std::vector<std::string>& words, const std::optional<std::string>& input) {
  auto result = run_program(words, input);
  if (result.status != 0)
    throw std::runtime_error("`" + joined(words, " ") + "` has failed with " + exit_status_text(result.status));
  return std::move(result.output);
}

}  // namespace troupe
