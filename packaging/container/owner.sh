# shellcheck shell=bash
# The image of Containerfile.root starts as root. These functions give the volumes to the node's user, and continue as that user.
# shellcheck disable=SC2034,SC2154  # The entry point sources this file, and its parts share their variables.

# The user of the official image, for whom its compose files have made their key stores readable.
default_owner=1000:1000

must_switch_user() {
  [[ ${TROUPE_SWITCH_USER:-} = true && $EUID = 0 ]]
}

# Sets owned_dirs to the directories that the node or a migration writes. The data directory comes first.
locate_owned_dirs() {
  local data_dir zoo_cfg log_dir=
  owned_dirs=("$own_volume")
  ! has_mounted_node_conf || return 0
  locate_files
  if [ "$zoo_cfg" = "$conf_dir/zoo.cfg" ]; then
    data_dir=$(print_zoo_cfg_value dataDir)
    data_dir=${data_dir:-$official_data}
    log_dir=$(print_zoo_cfg_value dataLogDir)
  fi
  owned_dirs=("$data_dir" "${log_dir:-$(print_log_dir)}" "$own_volume")
}

# Prints UID:GID. Existing data keeps its owner, so that the image which wrote the data can run on it again.
print_owner() {
  local data owner
  for data in "${owned_dirs[0]}/troupe" "$own_volume/identity" "${owned_dirs[0]}/version-2"; do
    owner=$(stat -c %u:%g "$data" 2> /dev/null) || continue
    [[ $owner = 0:* ]] || { echo "$owner" && return; }
  done
  echo $default_owner
}

# $1 is UID:GID. A file that cannot be changed, such as a read-only mount, need not stop the node: chown reports it, and the start continues.
change_owner_of_volumes() {
  local dir
  mkdir -p "${owned_dirs[0]}" 2> /dev/null || true
  for dir in "${owned_dirs[@]}"; do
    [ ! -w "$dir" ] || find "$dir" -xdev ! -user "${1%:*}" -exec chown -h "$1" {} + || true
  done
  # A folder with content may also hold the backups of other programs.
  [[ ! -w /backups || -n $(ls -A /backups) ]] || chown -h "$1" /backups || true
}

# Runs this script again, with the arguments that follow the action $1. The volumes get their owner first, if the node or the container is starting.
switch_user() {
  local occasion=$1 owned_dirs owner as_owner
  shift
  locate_owned_dirs
  owner=$(print_owner)
  as_owner=(setpriv --reuid="${owner%:*}" --regid="${owner#*:}" --clear-groups)
  "${as_owner[@]}" true ||
    fail "cannot change from root to user ${owner%:*}: keep the capabilities CHOWN, DAC_OVERRIDE, SETGID and SETUID, or use the image whose tag does not end in -root"
  # Beside a running node, root must not change files: the node's user could replace a folder with a link meanwhile.
  [[ $occasion != start && $$ != 1 ]] || change_owner_of_volumes "$owner"
  HOME=/ exec "${as_owner[@]}" "$0" "$@"
}
