#include "tools/commands/manual/manual.hpp"

#include <cerrno>
#include <fstream>
#include <sstream>
#include <system_error>

#include "actors/config/key_reference.hpp"
#include "tools/commands/commands.hpp"

namespace troupe::tools {
namespace {

bool write(const std::filesystem::path& file, const std::string& text) {
  std::error_code failed;
  std::filesystem::create_directories(file.parent_path(), failed);
  std::ofstream out(file, std::ios::trunc);
  out << text << std::flush;
  if (!out) complain("cannot write " + file.string() + ": " + std::generic_category().message(errno));
  return static_cast<bool>(out);
}

}  // namespace

int write_manual(const CLI::App& app, const std::filesystem::path& directory) {
  const auto man1 = directory / "man" / "man1";
  bool good = write(man1 / "troupe.1", manual_page(app));
  for (const auto* one : app.get_subcommands([](const CLI::App*) { return true; }))
    good = good && write(man1 / ("troupe-" + one->get_name() + ".1"), manual_page(app, *one));
  good = good && write(directory / "man" / "man5" / "troupe-node.conf.5", configuration_page());
  good = good && write(directory / "bash-completion" / "completions" / "troupe", bash_completion(app));
  good = good && write(directory / "zsh" / "vendor-completions" / "_troupe", zsh_completion(app));
  return good ? 0 : 1;
}

int update_reference(const std::filesystem::path& page) {
  const std::ifstream in(page);
  if (!in) throw usage_error("cannot read " + page.string() + ": " + std::generic_category().message(errno));
  std::ostringstream text;
  text << in.rdbuf();
  return write(page, keys::update_reference(text.str())) ? 0 : 1;
}

}  // namespace troupe::tools
