# shellcheck shell=bash
# The configuration files that a user mounts. The node obeys such a file, or it does not start.
# shellcheck disable=SC2034,SC2154  # The entry point sources this file, and its parts share their variables.

conf_dirs=("${ZOO_CONF_DIR:-/conf}")
[ "${conf_dirs[0]}" -ef "$bitnami_conf" ] || conf_dirs+=("$bitnami_conf")

# ZooKeeper's scripts run these, which often set SERVER_JVMFLAGS.
flag_scripts=()
for dir in "${conf_dirs[@]}"; do
  for file in "$dir"/{zookeeper-env.sh,java.env}; do
    [[ ! -e $file && ! -L $file ]] || flag_scripts+=("$file")
  done
done

# A file that cannot be read must not pass for one that is absent, because the node would then run without its logins or its ensemble.
refuse_unusable_files() {
  local dir file
  [[ -z ${ZOO_CONF_DIR:-} || -e $ZOO_CONF_DIR ]] || fail "ZOO_CONF_DIR names $ZOO_CONF_DIR, which does not exist: mount that folder, or remove the variable"
  for dir in "${conf_dirs[@]}"; do
    [[ ! -e $dir || -d $dir ]] || fail "$dir must be a folder: mount the file at $dir/zoo.cfg"
    [[ ! -d $dir || -x $dir ]] || fail "user $EUID cannot open $dir: on the host, let that user read the mounted folder"
  done
  for file in /etc/troupe/node.conf "${conf_dirs[@]/%//zoo.cfg}" "${flag_scripts[@]}"; do
    [ ! -d "$file" ] ||
      fail "$file is a directory. Docker creates one if the file is missing on the host: remove that directory there, and put the file in its place, or correct the path of the mount"
    [[ ! -L $file || -e $file ]] || fail "$file is a link to a file that the container lacks: mount that file itself"
    # report_unreadable_configuration has the remedy for node.conf.
    [[ ! -e $file || (-f $file && -r $file) || $file = /etc/troupe/node.conf ]] ||
      fail "user $EUID cannot read $file as a file: on the host, let that user read it, or remove the mount"
  done
}

# Prints the mounted file that configures the node, if there is one.
print_mounted_configuration() {
  if has_mounted_node_conf; then
    echo /etc/troupe/node.conf
  elif [ -f "$conf_dir/zoo.cfg" ]; then
    echo "$conf_dir/zoo.cfg"
  fi
}

# Runs before anything is written or migrated.
refuse_unread_files() {
  local chosen point file candidates=("${conf_dirs[0]}"/{Zoo.cfg,zoo.{conf,properties,cfg.txt},zookeeper.{cfg,properties},node.conf})
  local is_for_zoo_cfg=("${conf_dirs[@]/%//zoo.cfg}")
  chosen=$(print_mounted_configuration)
  ! has_mounted_node_conf || is_for_zoo_cfg+=("${flag_scripts[@]}")
  for file in "${is_for_zoo_cfg[@]}"; do
    [[ ! -e $file || $file -ef $chosen ]] || fail "$file would be ignored, because the node is configured by $chosen: remove one of the two"
  done
  for point in "${mounts[@]}"; do
    for file in "$point" "$point"/{zoo.cfg,zookeeper.properties}; do
      [[ $file != */zoo.cfg && $file != */zookeeper.properties ]] || candidates+=("$file")
    done
  done
  for file in "${candidates[@]}"; do
    [[ -e $file && ! $file -ef $chosen ]] || continue
    local place=$conf_dir/zoo.cfg
    [[ $file != */node.conf ]] || place=/etc/troupe/node.conf
    [ -n "$chosen" ] || fail "$file would be ignored: mount it at $place, or remove it"
    # Another folder may hold the template from which the chosen file was made.
    warn "$file is ignored: the node is configured by $chosen. To use the file, mount it at $place"
  done
}

# $1 is the mounted file, which lists no ensemble. Each container would serve a tree of its own.
refuse_ignored_server_list() {
  local name several=':[0-9]+:[0-9]+.*[,;[:space:]].*:[0-9]+:[0-9]+'
  for name in ZOO_SERVERS ZOOKEEPER_SERVERS; do
    [[ ! ${!name:-} =~ $several ]] ||
      fail "$name lists an ensemble, but is not read, because the node is configured by $1, which lists none: write the servers into that file, or remove the variable"
  done
}

# A command that fails, such as an assignment without its quotes, would leave the node without the flags of that line.
run_flag_script() {
  local script=$1
  "$BASH" -n "$script" || fail "$script is not a valid shell script: correct it, and save it as plain text"
  set +eu
  # The status of the script itself does not count, because its last line may be a test.
  trap '[ "${BASH_SOURCE[0]}" != "$script" ] || fail "$script:$LINENO: this command has failed, so flags may be missing: correct or remove it"' ERR
  # shellcheck disable=SC1090  # the user's file
  . "$script"
  trap - ERR
  set -eu
}

# The node reports such properties itself only for the scripts beside its zoo.cfg.
report_unpassed_properties() {
  local script property
  for script in "${flag_scripts[@]}"; do
    [ "${script%/*}" != "${zoo_cfg%/*}" ] || continue
    while read -r property; do
      [[ "${SERVER_JVMFLAGS:-} ${JVMFLAGS:-} ${CLIENT_JVMFLAGS:-}" = *"$property"* ]] ||
        warn "$property in $script is ignored: add it to SERVER_JVMFLAGS if you need it"
    done < <(sed -E 's/(^|[[:space:]])#.*//' "$script" | grep -oE -- '-D(zookeeper|java\.security)\.[[:alnum:]._-]+')
  done
}
