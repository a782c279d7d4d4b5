# shellcheck shell=bash
# The image of Containerfile.root starts as root. These functions make the node's user the owner of its data, and then switch to that user.
# shellcheck disable=SC2034,SC2154  # The entry point sources this file, and its parts share their variables.

# This is the user of ZooKeeper's official image. Compose files for that image mount key stores that this user can read.
default_owner=1000:1000

must_switch_user() {
  [[ ${TROUPE_SWITCH_USER:-} = true && $EUID = 0 ]]
}

# Sets owned_dirs to the directories that the node or a migration writes. The data directory comes first.
locate_owned_dirs() {
  local data_dir zoo_cfg
  owned_dirs=("$own_volume")
  ! has_mounted_node_conf || return 0
  locate_files
  owned_dirs=("$data_dir" "$(print_log_dir)" "$own_volume")
}

# Prints the directory of the backup repository, as named by --repository or by the key `backup`. It takes the entry point's arguments.
print_repository() {
  local text option='--repository[=[:space:]](/[^[:space:]]*)'
  local key='backup[[:space:]]*=[[:space:]]*\{([^}]*[,[:space:]])?to[[:space:]]*=[[:space:]]*"([^"]*)"'
  text="$* ${ZOO_CFG_EXTRA:-} $(grep -sv '^[[:space:]]*[;#]' /etc/troupe/node.conf || true)"
  if [[ $* =~ $option ]]; then
    echo "${BASH_REMATCH[1]}"
  elif [[ $text =~ $key ]]; then
    echo "${BASH_REMATCH[2]}"
  else
    echo /backups
  fi
}

# Prints the node's user as UID:GID. That is the owner of existing data, so that the image which wrote the data can still run on it.
# If there is no data, it is the owner of the backups, because no other user can read them. It takes the entry point's arguments.
print_owner() {
  local data owner
  for data in "${owned_dirs[0]}"/{troupe,identity} "$own_volume/identity" "${owned_dirs[0]}/version-2" "$(print_repository "$@")"/repository.id; do
    owner=$(stat -c %u:%g "$data" 2> /dev/null) || continue
    [[ $owner = 0:* ]] || { echo "$owner" && return; }
  done
  echo $default_owner
}

# Gives the path $2 and everything below it to the user $1, which is UID:GID.
change_owner_recursively() {
  [ ! -w "$2" ] || find "$2" -xdev ! -user "${1%:*}" -exec chown -h "$1" {} + || true
}

# $1 is UID:GID. If an owner cannot be changed, chown reports that and the start continues, because the node may not need to write that file.
change_owner_of_volumes() {
  local dir entry
  mkdir -p "${owned_dirs[0]}" 2> /dev/null || true
  change_owner_recursively "$1" "$own_volume"
  # Other programs may have files in these directories too, and a change of their owner could not be undone.
  for dir in "${owned_dirs[@]}"; do
    [[ -w $dir && ! -L $dir ]] || continue
    "${as_owner[@]}" test -w "$dir" || chown -h "$1" "$dir" || true
    for entry in "$dir"/{myid,troupe,troupe-*,version-2,version-2.*}; do
      change_owner_recursively "$1" "$entry"
    done
  done
  # If /backups is not empty, it keeps its owner, because other programs may write their backups there.
  [[ ! -w /backups || -n $(ls -A /backups) ]] || chown -h "$1" /backups || true
}

# Runs the entry point again as the node's user. $1 is the function that the entry point is about to call, and the entry point's arguments follow.
switch_user() {
  local occasion=$1 owned_dirs owner as_owner
  shift
  locate_owned_dirs
  owner=$(print_owner "$@")
  as_owner=(setpriv --reuid="${owner%:*}" --regid="${owner#*:}" --clear-groups)
  "${as_owner[@]}" true ||
    fail "cannot change from root to user ${owner%:*}: keep the capabilities CHOWN, DAC_OVERRIDE, SETGID and SETUID, or use the image whose tag does not end in -root"
  # Owners change only when the node or the container starts. At other times a node may be running, and its user could replace a folder
  # with a symbolic link while root walks through that folder.
  [[ $occasion != start && $$ != 1 ]] || change_owner_of_volumes "$owner"
  HOME=/ exec "${as_owner[@]}" "$0" "$@"
}
