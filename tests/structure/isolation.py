"""No core actor can read another actor's state. Run as: isolation.py ROOT

An actor can reach only what its constructor is given, what its inbox receives, and global variables. The rules cover the ways in which
those could lead to another actor. Each file of the data directory has one writing actor. The last step plants a breach of each rule in
memory, and expects it to be found."""
import pathlib
import re
import sys

# Each isolated actor: a pattern for its files, and its struct in actors/admin/core_stats.hpp.
ACTORS = {
    "actors/election_actor": None,
    "actors/broadcast_": "broadcast_stats",
    "actors/commit_actor": "commit_stats",
    "actors/session_tracker_actor": "tracker_stats",
    "actors/watch_notifier_actor": "notifier_stats",
    "actors/memory/resource_actor": "resource_stats",
    "actors/storage/log_writer": "log_writer_stats",
    "actors/storage/log_reader": None,
    "actors/storage/log_syncer": None,
    "actors/storage/log_flusher": "log_flusher_stats",
    "actors/storage/checkpointer": "checkpointer_stats",
    "actors/peer/": "link_stats",
}
# The files of those actors, and the helpers that they share.
CHECKED = r"actors/((election|broadcast|commit|session_tracker|watch_notifier)_|(storage|memory|peer)/|common/(decode|next_turn|ordered_inputs)).*"
# Code outside the core that decides. It may know the configuration and all statistics, but only writes the statistics.
DECIDERS = ("actors/mirror/mirror_actor", "server/node/order_desk", "server/node/port_mover")
# The only code that may touch the published status. Whoever decides on it is a listener of the status actor.
SHOWS_STATUS = ("actors/admin/", "server/http/", "actors/status/status_actor")
SHARED = ("actors/admin/node_stats.hpp", "server/", "actors/status/")
# What a constructor may take by reference or pointer, beside its statistics. The constant ones are copied, or have no actor's state.
REFERENCES = {"caf::actor_config&", "caf::execution_unit*", "io::io_thread*", "const environment&", "const zab::election_settings&",
              "const zab::log_state&", "log_writer_files&", "commit_point_file*", "checkpointer_files&", "commit_files&"}
# The only uses of statistics: a statement that writes one, storing the reference, and passing it to code that only writes.
WRITE = re.compile(r"^\s*(?:(?:if|for) \(.*?\) |else )?(?:(?:\+\+|--)stats_\.\w+;|stats_(?:\.\w+)+(?: [+-]?=\s|\.(?:add|set)\w*\())|"
                   r"_stats& stats_?(?=[,;)])|\bstats_\((?=stats\))|(?<=stats_\()stats|\bmeter_\(stats|admin::publish_\w+\(stats_|"
                   r"spawn<\w+>\(.*\bstats(?=,)", re.M)
SHARING = r"reference_wrapper|shared_ptr<(?!const extension::request_types)|weak_ptr|function<(?!void)"
# The meter turns messages into statistics. Its functions return nothing.
METER = "actors/broadcast_meter.cpp"
GLOBAL = r"^(?:\s*(?:inline|static) )?(?!concept|const|inline|static|using|namespace|class|struct|enum|template)\w[^(\n]*[=;{]"
# Headers that every actor includes, and the fields in them that may lead to something which the receiver does not own.
COMMON = ("actors/messages.hpp", "actors/inboxes.hpp", "actors/common/environment.hpp", "actors/common/data_files.hpp")
SHARED_FIELDS = {"std::shared_ptr<const std::string> bytes", "const admin::four_letter_word* word", "std::shared_ptr<persistence::log_flush> flush"}
FORBIDDEN = {
    r"\brecent_events\b": "reads the events of other actors; use event_log",
    r"\b(abstract_actor|registry|current_sender)\b|actor_cast<[^>]*\*|actor\(\)->": "reaches another actor; use the inbox of a recipient",
    r"(?<![.\w])((\w*_send|request|box)\(|send\(.*(actor\(\)|this))": "sends an unchecked message; use the inbox of a recipient",
    r"\b(std::atomic|std::mutex|relaxed|extern|thread_local)\b": "has a variable for sharing; send a message",
    GLOBAL: "has a global variable",
}

# Each interface of actors/common/data_files.hpp, and the actor that may have it. The wiring gives the commit point to only one of its two.
FILE_INTERFACES = {
    "log_writer_files": ("actors/storage/log_writer",),
    "commit_point_file": ("actors/storage/log_writer", "actors/broadcast_actor"),
    "checkpointer_files": ("actors/storage/checkpointer",),
    "commit_files": ("actors/commit_actor",),
    "supervisor_files": ("server/node/supervisor",),
    "data_files": (),
    "system_files": (),
}
SYSTEM_FILES = "server/node/system_files.hpp"
WIRING = ("actors/common/data_files.hpp", SYSTEM_FILES, "server/node/core_wiring.", "server/node/node.cpp")
# The files that a running node writes beside its two stores: the code that writes each, and the only place that may have this code.
# A place is a method of an interface above, the source of an actor, or startup.cpp, which makes the callbacks of the peer connections.
FILE_WRITERS = {
    "members": ("write_known_members", "store_members"),
    "new": ("new_node_file", "store_first_epoch"),
    "log/instance": ("write_instance", "store_first_epoch"),
    "log/original": ("mark_original", "store_first_epoch"),
    "log/reached": ("write_reached", "store_reached"),
    "log/memory": ("write_member_memories", "store_memories"),
    "log/listed": ("listed_file", "store_listed_fingerprint"),
    "resync": ("resync_file", "request_resync"),
    "log/committed": (r"commit_point_\.write", "store_commit_point"),
    "identity": ("mark_level", "store_level"),
    "state/checkpoint-wanted": ("remove_checkpoint_request", "take_checkpoint_request"),
    "scratch": (r"mode::truncate|remove\(name\)", "open_scratch_file"),
    "suspect": ("note_damage", "store_damage"),
    "restored": ("write_mark", "server/node/startup.cpp"),
    "history": ("history_file", "server/node/startup.cpp"),
    "fenced": ("write_fence", "server/node/startup.cpp"),
    "client-address": ("write_client_address", "server/node/port_mover.cpp"),
    "archive": ("write_archive_file", "actors/backup/backup_actor.cpp"),
    "spool/no-backups": (r"ofstream\(no_backups_note", "actors/backup/bootstrap_guard.cpp"),
    "mirror": ("write_note", "actors/mirror/mirror_actor.cpp"),
}
FILE_WRITE = re.compile(r"\b(persistence|backup|mirror)::((write|mark|remove)_\w+|note_damage)\(|\b(medium_?|on|disk|system_medium\(\))\.(replace|move)\(|"
                        r"filesystem::(remove|rename|create_|copy|resize)|\bofstream\b|\bO_CREAT\b|mode::(?!read\b)\w+|commit_point_\.write")
# These write only before the actors start or after they have ended, in another process, outside the data directory, or on behalf of a
# row above.
NOT_ACTORS = ("server/node/node_data", "server/node/start_data", "server/node/order_desk", "server/node/start_record", "server/node/local_status",
              "server/node/stale_import", "server/node/mirror_setup", "server/node/deployment", "migration/mirror/recopy", "migration/mirror/note", "server/backup/backup_service",
              "actors/audit/", "actors/extension/audit_file", "server/check/service_job",)


def code_of(text):
    return re.sub(r'"(?:\\.|[^"\\\n])*"|//.*', "", text)


def owner_of(name):
    return next((actor for actor in ACTORS if name.startswith(actor)), None)


def reachable(sources, name):
    found, todo = set(), [name]
    while todo:
        for header in re.findall(r'#include "((?:actors|server|base/net|migration/mirror)/.*)"', sources[todo.pop()]):
            if header not in found:
                found.add(header)
                todo.append(header)
    return found


def reads_statistics(code):
    return len(re.findall(r"\bstats_?\b", code)) != len(WRITE.findall(code))


def decides_on_statistics(name, text):
    code = code_of(text)
    if not name.startswith(SHOWS_STATUS) and re.search(r"\bstatus_board\b|\bstats_?(\.|->)status\b", code):
        return True
    return name.startswith(DECIDERS) and (reads_statistics(code) or re.search(r"\b(peer_contacts|current_members)\b", code))


def errors_in(sources, name):
    actor, code = owner_of(name), code_of(sources[name])
    stats = ACTORS.get(actor)
    if actor is None and re.search(r"public [\w:]*actor\b", code):
        yield "is an actor that ACTORS does not list"
    for header in sorted(reachable(sources, name)):
        if header.startswith(SHARED) or owner_of(header) not in (None, actor):
            yield f"includes {header}, directly or indirectly"
        if re.search(GLOBAL, code_of(sources[header]), re.M):
            yield f"includes {header}, which has a global variable"
    for other in sorted(set(re.findall(r"\b\w+_stats\b(?!\()", code)) - {stats}):
        yield f"uses {other}, which belongs to another actor"
    if name != METER and reads_statistics(code):
        yield "reads statistics; keep the value in the actor, and only write it to stats_"
    for parameters in re.findall(r"\((caf::actor_config&(?:[^()]|\([^()]*\))*)\)", code):
        for one in re.findall(r"\w[^,]*[&*]|" + SHARING, parameters):
            if one not in REFERENCES | {f"{stats}&"}:
                yield f"takes {one} in its constructor; pass a value"
    for fields in re.findall(r"^struct \w+_(?:settings|recipients) \{(.*?)^\};", code, re.M | re.S):
        if re.search(r"[&*]|caf::actor\b|" + SHARING, fields):
            yield "has settings or recipients that refer to mutable state"
    for pattern, complaint in FORBIDDEN.items():
        if re.search(pattern, code, re.M):
            yield complaint


def shared_fields_in(text):
    fields = re.findall(r"^ +(?!using |return )([^(\n=]*?\w)(?:\{.*\}| =.*)?;", code_of(text), re.M)
    return [field for field in fields if re.search(r"[&*]|mutable|atomic|relaxed|" + SHARING, field) and field not in SHARED_FIELDS]


def file_errors_in(name, text):
    code = code_of(text)
    if name == WIRING[0]:
        yield from (f"has {one}, which FILE_INTERFACES does not list" for one in re.findall(r"^class (\w+)", code, re.M) if one not in FILE_INTERFACES)
    for interface, actors in FILE_INTERFACES.items():
        if re.search(rf"\b{interface}\b", code) and not name.startswith(WIRING + actors):
            yield f"uses {interface}, which belongs to another actor; send that actor a message"
    if name.startswith(NOT_ACTORS):
        return
    place = name
    for line in code.splitlines():
        if name == SYSTEM_FILES and (method := re.search(r"(\w+)\(.*\) override", line)):
            place = method[1]
        if FILE_WRITE.search(line) and not any(re.search(call, line) and place == only for call, only in FILE_WRITERS.values()):
            yield f"`{line.strip()}` writes a file that FILE_WRITERS does not give to {place}"


FILE_BREACHES = [
    ("actors/broadcast_actor.cpp", "  log_writer_files& files_;"), ("actors/status/status_actor.cpp", "  data_files& files_;"),
    ("actors/commit_actor.cpp", "  std::ofstream(path) << zxid;"), ("actors/common/data_files.hpp", "class more_files {"),
    ("server/node/port_mover.cpp", "  persistence::write_known_members(directory, now, listed);"),
    ("server/node/system_environment.hpp", "  void note() const override { medium_.replace(data_dir_ / persistence::resync_file, text); }"),
    (SYSTEM_FILES, "  void store_last_members(const zab::membership& now) override { persistence::write_known_members(data_dir_, now); }"),
]
BREACHES = [
    '#include "actors/gateway/gateway.hpp"', '#include "actors/commit_actor.hpp"', "  commit_stats& theirs;",
    "if (stats_.learners > 1) return;", "  stats_.learners = stats_.logged;", "actor(caf::actor_config&, const tree::database&);",
    "struct more_settings {\n  std::shared_ptr<int> level;\n};", "  recent_events& all;", "caf::actor_cast<caf::abstract_actor*>(other);",
    "caf::anon_send(other, 1);", "inline int level = 0;", "int level = 0;", "  static int level;", "  auto& all = stats_;",
    "  auto count = ++stats_.learners;", "  if (stats.learners) return;", "  send(other.actor(), 1);", "  other.actor()->mailbox();",
    "  actor(caf::actor_config&, std::function<void()>, tree::database&);", "  actor(caf::actor_config&, std::function<int()>);",
]


def main():
    root = pathlib.Path(sys.argv[1])
    files = [path for folder in ("actors", "server", "base/net", "migration/mirror") for path in (root / folder).rglob("*.?pp")]
    sources = {str(path.relative_to(root)): path.read_text() for path in files}
    checked = sorted(name for name in sources if re.fullmatch(CHECKED, name))
    wrong = [f"{name}: {error}" for name in checked for error in errors_in(sources, name)]
    wrong += [f"{actor}: no such actor" for actor in ACTORS if actor not in map(owner_of, checked)]
    wrong += [f"{name}: `{field}` may refer to another actor's state; send a value" for name in COMMON for field in shared_fields_in(sources[name])]
    wrong += [f"this test overlooks: {field}" for field in ("const tree::database* tree = nullptr;", "std::shared_ptr<int> level;", "mutable int level{0};")
              if not shared_fields_in("  " + field)]
    wrong += [f"{name}: decides on statistics; send it a message" for name, text in sources.items() if decides_on_statistics(name, text)]
    wrong += [f"{name}: no such file" for name in DECIDERS if name + ".cpp" not in sources]
    for name, breach in ((DECIDERS[0], "  if (stats_.mirror.active) return;"), ("server/node/node", "  decide(stats_.status);"),
                         (DECIDERS[2], "  const peer_contacts& contacts_;")):
        if not decides_on_statistics(name, breach):
            wrong.append(f"this test overlooks: {breach}")
    wrong += [f"{name}: {error}" for name, text in sources.items() for error in file_errors_in(name, text)]
    wrong += [f"{file}: {place} no longer writes it" for file, (call, place) in FILE_WRITERS.items()
              if not re.search(call, code_of(sources.get(place, sources[SYSTEM_FILES])))]
    wrong += [f"this test overlooks in {name}: {breach}" for name, breach in FILE_BREACHES if not any(file_errors_in(name, breach))]
    sample = "actors/broadcast_actor.cpp"
    for breach in BREACHES:
        if not any(errors_in(sources | {sample: f"{sources[sample]}\n{breach}\n"}, sample)):
            wrong.append(f"this test overlooks: {breach}")
    if not any(errors_in(sources | {COMMON[0]: sources[COMMON[0]] + "inline int level = 0;"}, sample)):
        wrong.append("this test overlooks a global variable in an included header")
    print("\n".join(wrong) or f"{len(ACTORS)} actors in {len(checked)} files are isolated")
    sys.exit(1 if wrong else 0)


main()
