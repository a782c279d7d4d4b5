#pragma once
/// The table of commands: who adds one writes its function in the file of its topic, and its row in command_table.cpp.

#include <span>
#include <string>

#include "tools/shell/shell.hpp"

namespace troupe::tools::cli {

/// A command that only reads may forgive a slip. Any other would then act on something that the user has not named.
enum class command_kind { reads, changes };

struct command {
  const char* name;
  const char* usage;    ///< what stands behind the name; of zkCli's commands, in its words
  const char* options;  ///< see class arguments
  std::size_t least;    ///< arguments
  std::size_t most;
  command_kind kind;
  const char* help;
  void (*run)(shell&, const arguments&);
};

/// By name.
std::span<const command> commands();
/// Nothing, if there is none. Capital letters do not matter.
const command* find_command(const std::string& name);

// read_commands.cpp
void ls(shell&, const arguments&);
void ls2(shell&, const arguments&);
void get(shell&, const arguments&);
void stat_of(shell&, const arguments&);
void get_acl(shell&, const arguments&);
void get_ephemerals(shell&, const arguments&);
void get_all_children_number(shell&, const arguments&);
// write_commands.cpp
void create(shell&, const arguments&);
void set(shell&, const arguments&);
void set_acl(shell&, const arguments&);
void delete_one(shell&, const arguments&);
void sync(shell&, const arguments&);
// subtree_commands.cpp
void tree(shell&, const arguments&);
void find(shell&, const arguments&);
// delete_commands.cpp
void delete_all(shell&, const arguments&);
void rmr(shell&, const arguments&);
void rm(shell&, const arguments&);
// copy_command.cpp
void copy(shell&, const arguments&);
// edit_command.cpp
void edit(shell&, const arguments&);
// watch_commands.cpp
void add_watch(shell&, const arguments&);
void remove_watches(shell&, const arguments&);
void print_watches(shell&, const arguments&);
void watch(shell&, const arguments&);
// quota_commands.cpp
void set_quota(shell&, const arguments&);
void list_quota(shell&, const arguments&);
void delete_quota(shell&, const arguments&);
// ensemble_commands.cpp
void config(shell&, const arguments&);
void reconfig(shell&, const arguments&);
// ask_command.cpp
void ask(shell&, const arguments&);
// session_commands.cpp
void connect(shell&, const arguments&);
void close(shell&, const arguments&);
void add_auth(shell&, const arguments&);
void who_am_i(shell&, const arguments&);
void version(shell&, const arguments&);
void history(shell&, const arguments&);
void redo(shell&, const arguments&);
void quit(shell&, const arguments&);
void help(shell&, const arguments&);

}  // namespace troupe::tools::cli
