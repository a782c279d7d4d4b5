# shellcheck shell=bash
# Finds the volume for the data, and reports mounts that the node would not use.
# shellcheck disable=SC2034,SC2154  # The entry point sources this file, and its parts share their variables.

# Sets mounts to all mount points, and volumes to those that are directories on a writable disk.
# Containerfile.root declares the official image's volumes, so an anonymous volume there is no sign of what the user wants.
read_mounts() {
  local source point options rest
  mounts=() volumes=() declared_volumes=()
  while read -r _ _ _ source point options rest; do
    printf -v point %b "${point//\\/\\0}" # The kernel writes a blank as \040.
    case $point in
      / | /proc | /proc/* | /sys | /sys/* | /dev | /dev/*) continue ;;
    esac
    mounts+=("$point")
    if [[ ($point = "$official_data" || $point = /datalog) && $source =~ /[0-9a-f]{64}(/_data)?$ ]]; then
      declared_volumes+=("$point")
      continue
    fi
    [[ ! -d $point || $options != rw* || $rest = *"- tmpfs "* ]] || volumes+=("$point")
  done < /proc/self/mountinfo
}

is_within() {
  [[ $1/ = "$2"/* ]]
}

is_mounted() {
  local point
  for point in "${mounts[@]}"; do
    ! is_within "$1" "$point" || return 0
  done
  return 1
}

has_mounted_node_conf() {
  local point
  for point in "${mounts[@]}"; do
    [[ $point != /etc/troupe && $point != /etc/troupe/node.conf ]] || return 0
  done
  return 1
}

# Prints the path $1, or its nearest parent that exists.
print_nearest_existing() {
  local nearest=$1
  until [ -e "$nearest" ]; do nearest=$(dirname "$nearest"); done
  echo "$nearest"
}

# Prints the error message and the remedy for the directory $1, which this user cannot write to or cannot create.
print_write_error() {
  local nearest problem="user $EUID cannot write to $1"
  nearest=$(print_nearest_existing "$1")
  if ! is_mounted "$nearest"; then
    echo "$problem: mount a volume there that this user owns"
  elif [[ $(LC_ALL=C touch -c "$nearest" 2>&1) = *Read-only* ]]; then
    echo "$problem, because $nearest is read-only: mount it for writing"
  elif [ "${TROUPE_SWITCH_USER:-}" = true ]; then
    echo "$problem: change the owner of $nearest to $EUID. This image does not change the owner if you set a user," \
      "or if an argument, ZOO_CFG_EXTRA or a node.conf names the data directory"
  else
    echo "$problem: run the container as the owner of $nearest (user: \"$(stat -Lc %u "$nearest")\"), or change the owner." \
      "The image whose tag ends in -root changes the owner itself, unless you set a user"
  fi
}

# Prints the dataDir to use: one with a node's data, or else one with ZooKeeper's, or else a mounted one.
print_data_dir() {
  local mark dir
  for mark in troupe/identity version-2; do
    for dir in "${usual_dirs[@]}"; do
      [ ! -e "$dir/$mark" ] || { echo "$dir" && return; }
    done
    # A node that has run from node.conf must not be replaced by an import of older data.
    [ ! -e "$own_volume/identity" ] || { echo "$own_volume" && return; }
  done
  for dir in "${usual_dirs[@]}"; do
    [[ " ${declared_volumes[*]} " = *" $dir "* ]] || ! is_mounted "$dir" || break
  done
  echo "$dir"
}

# Prints a file or folder for each set of data of Troupe or ZooKeeper. The mount that holds the directory $1 is not searched.
list_mounted_data() {
  local dir point
  for dir in "${usual_dirs[@]}"; do
    ls -d "$dir"/{troupe/identity,identity,version-2} 2> /dev/null || true
  done
  for point in "${mounts[@]}"; do
    if [ -d "$point" ] && ! is_within "$1" "$point"; then
      find "$point" -xdev -maxdepth 4 \( -type d -name version-2 -o -type f -name identity \
        \( -path '*/troupe/identity' -o -path "$point/identity" -o -path "$point/data/identity" \) \) 2> /dev/null || true
    fi
  done
}

# The node must not serve an empty tree beside mounted data. $1 is its data directory, and $2 is "named" if the user has chosen it.
# $3 is the file that configures the node.
refuse_empty_tree_beside_data() {
  [[ ! -e $1/identity && ${TROUPE_IGNORE_MOUNTED_DATA:-} != true ]] || return 0
  local found shared=
  # Several nodes may share a volume, each with a directory that the user names.
  [ "$2" != named ] || shared=$1
  found=$(list_mounted_data "$shared")
  found=${found%%$'\n'*}
  local problem="the node would start without data in $1, but ${found%/*}"
  local override="To start without that data, unmount it or set TROUPE_IGNORE_MOUNTED_DATA=true"
  local remedy="set ZOO_DATA_DIR and ZOO_DATA_LOG_DIR to its dataDir and dataLogDir"
  [ "$3" != "$conf_dir/zoo.cfg" ] || remedy="mount ZooKeeper's volumes at the dataDir and dataLogDir that $3 names"
  case $found in
    */identity) fail "$problem has the data of an earlier start: restore the earlier variables and mounts, or move the data. $override" ;;
    */version-2) fail "$problem has data of ZooKeeper: $remedy, or run 'troupe import'. $override" ;;
  esac
}

# Whether the mount $1 is, or holds, the dataDir of another image.
is_for_zookeeper() {
  local dir
  for dir in "${usual_dirs[@]}"; do
    [ "$dir" = "$own_volume" ] || ! is_within "$dir" "$1" || return 0
  done
  return 1
}

# $1 is the node's data directory, and $2 all text that may name other directories which the node uses.
report_unused_volumes() {
  local point
  is_mounted "$1" || warn "$1 is not on a volume, so the data is lost when the container is removed: keep the data on a volume"
  # The image's own volume may be anonymous, and then does not outlast `docker compose down`.
  is_within "$1" "$own_volume" || return 0
  for point in "${volumes[@]}"; do
    if is_within "$point" "$own_volume" || is_within "$1" "$point" || [[ $2 = *"\"$point"[/\"]* || $point = /tmp || $point = /backups ]]; then
      continue
    fi
    if is_for_zookeeper "$point" || [ -z "$(find "$point" -mindepth 1 -maxdepth 1 ! -name lost+found 2> /dev/null | head -n 1)" ]; then
      warn "the volume at $point is not used: the data is in $1. If that volume is for the data, stop the container, copy all of $own_volume into the volume, and mount it at $own_volume"
    fi
  done
}

# Warns if this user cannot read node.conf, or a file in the same folder that node.conf names.
# The node reports such a file too, but it does not know the remedy for a container.
report_unreadable_configuration() {
  local file conf=/etc/troupe/node.conf unreadable=()
  if [ -r $conf ]; then
    for file in "${conf%/*}"/*; do
      [[ ! -f $file || -r $file ]] || ! grep -qF -e "\"${file##*/}\"" -e "\"$file\"" $conf || unreadable+=("$file")
    done
  elif [[ -e $conf || (-d ${conf%/*} && ! -x ${conf%/*}) ]]; then
    unreadable=("$conf")
  fi
  [ ${#unreadable[@]} = 0 ] ||
    warn "user $EUID cannot read ${unreadable[*]}: on the host, make user $EUID the owner of the mounted folder and its files, or mount a copy that this user owns (see \"Secured ensemble\" in containers.md)"
}
