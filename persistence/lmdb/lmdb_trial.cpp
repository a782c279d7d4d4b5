#include "persistence/lmdb/lmdb_trial.hpp"

#include <lmdb.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <string>

#include "persistence/store/file_io.hpp"

namespace troupe::persistence {

namespace {

constexpr std::array signals_of_damage{SIGBUS, SIGSEGV, SIGABRT};

void touch_ends(const MDB_val& bytes) {
  if (bytes.mv_size == 0) return;
  const auto* first = static_cast<const volatile char*>(bytes.mv_data);
  [[maybe_unused]] const char front = first[0];
  [[maybe_unused]] const char back = first[bytes.mv_size - 1];
}

/// Calls `f` with each key.
template <class F>
void touch_table(MDB_txn* txn, MDB_dbi table, F f) {
  MDB_cursor* cursor = nullptr;
  if (mdb_cursor_open(txn, table, &cursor) != 0) return;
  MDB_val key{};
  MDB_val value{};
  while (mdb_cursor_get(cursor, &key, &value, MDB_NEXT) == 0) {
    touch_ends(key);
    touch_ends(value);
    f(key);
  }
  mdb_cursor_close(cursor);
}

/// In the process that may die. An error that LMDB reports, it reports to the next reader as well.
void touch_everything(const char* directory) {
  constexpr MDB_dbi table_of_free_pages = 0;
  constexpr MDB_dbi most_tables = 32;
  MDB_env* env = nullptr;
  MDB_txn* txn = nullptr;
  MDB_dbi names = 0;
  if (mdb_env_create(&env) != 0) return;
  mdb_env_set_maxdbs(env, most_tables);
  mdb_env_set_mapsize(env, 1);  // LMDB makes it what is in use
  if (mdb_env_open(env, directory, MDB_RDONLY | MDB_NOLOCK, 0) != 0) return;
  if (mdb_txn_begin(env, nullptr, MDB_RDONLY, &txn) != 0) return;
  const auto nothing = [](const MDB_val&) {};
  touch_table(txn, table_of_free_pages, nothing);
  if (mdb_dbi_open(txn, nullptr, 0, &names) != 0) return;
  touch_table(txn, names, [&](const MDB_val& key) {
    const std::string name(static_cast<const char*>(key.mv_data), key.mv_size);
    MDB_dbi table = 0;
    if (mdb_dbi_open(txn, name.c_str(), 0, &table) == 0) touch_table(txn, table, nothing);
  });
}

/// The child prints nothing, dumps no core, and holds none of its parent's locks and sockets.
void prepare_to_die() {
  for (const int number : signals_of_damage) ::signal(number, SIG_DFL);
  ::prctl(PR_SET_DUMPABLE, 0);
  ::closefrom(STDERR_FILENO);
}

}  // namespace

void require_readable(const std::filesystem::path& directory) {
  const auto file = directory / "data.mdb";
  const pid_t reader = ::fork();
  if (reader < 0) fail_file(file, "start a process to read it", errno);
  if (reader == 0) {
    prepare_to_die();
    touch_everything(directory.c_str());
    ::_exit(0);
  }
  int status = 0;
  while (::waitpid(reader, &status, 0) < 0 && errno == EINTR) {
  }
  const bool died = WIFSIGNALED(status) && std::ranges::count(signals_of_damage, WTERMSIG(status)) != 0;
  if (died) throw data_damage(file.string() + ": LMDB cannot read it, because the file has corrupt pages");
}

}  // namespace troupe::persistence
