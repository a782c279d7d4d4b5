# shellcheck shell=bash
# The image's health check, and the commands that compose files for ZooKeeper's images use as theirs.
# shellcheck disable=SC2034,SC2154  # The entry point sources this file, and its parts share their variables.

# Every engine mounts this folder, also beside a read-only root.
awaited_names=/dev/shm/troupe-awaited-names.$HOSTNAME
own_id_file=/dev/shm/troupe-id.$HOSTNAME

# Sets host, port, tls_port and own_id. Also sets node_options to the options that configure the node.
read_client_address() {
  local config=
  locate_files
  node_options=()
  if [ -f "$zoo_cfg" ] && ! has_mounted_node_conf; then
    read_flags
    node_options=("--zoo-cfg=$zoo_cfg")
    [ ! -e "$jaas_file" ] || node_options+=("-D$jaas_property=$jaas_file")
    # A file that is incomplete without the container's arguments leaves the defaults.
    config=$(troupe node "${node_options[@]}" --print-config 2> /dev/null) || true
  elif has_mounted_node_conf; then
    node_options=(--config-file=/etc/troupe/node.conf)
    config=$(troupe node "${node_options[@]}" --print-config 2> /dev/null) || true
    # The container's arguments may move a port without TLS back to the default.
    grep -qx 'client-port = 0' <<< "$config" || config=
  fi
  host=$(sed -n 's/^client-address = "\(.*\)"$/\1/p' <<< "$config")
  port=$(sed -n 's/^client-port = //p' <<< "$config")
  port=${port:-2181}
  tls_port=$(sed -n 's/^secure-client-port = //p' <<< "$config")
  own_id=$(cat "$own_id_file" 2> /dev/null || sed -n 's/^id = //p' <<< "$config")
  case $host in
    "" | 0.0.0.0 | ::) host=127.0.0.1 ;;
  esac
}

# ask_srvr HOST PORT
ask_srvr() {
  (exec 3<> "/dev/tcp/$1/$2" && printf srvr >&3 && cat <&3)
}

# Saves the node's id for the health check, which does not see the container's arguments, such as --set=id=N. $1 is the node's configuration.
write_own_id() {
  sed -n 's/^id = //p' <<< "$1" 2> /dev/null > "$own_id_file" || true
}

# Prints the mode of a node that has only a TLS port. `troupe status` connects with the node's certificate.
# Its exit code tells only whether the ensemble has a quorum, so this function reads the node's own role from the report.
print_mode_from_status() {
  local status entry="\\{\"id\":$own_id,\"member\":[^{]*\"role\":\"([a-z-]+)\""
  status=$(troupe status --json "${node_options[@]}") || true
  [[ $status =~ $entry ]] || return 1
  case ${BASH_REMATCH[1]} in
    leader | follower | observer | standalone | read-only) echo "Mode: ${BASH_REMATCH[1]}" ;;
    mirror) echo "Mode: follower" ;;
    *) warn "node $own_id does not serve clients: run 'troupe status' for the cause" && return 1 ;;
  esac
}

# Succeeds while the node serves.
print_mode() {
  if [ "$port" = 0 ]; then
    print_mode_from_status
  else
    ask_srvr "$host" "$port" | grep ^Mode:
  fi
}

print_status() {
  read_client_address
  # For a node with only a TLS port, `zkServer.sh status` also prints the report of `troupe status`, because existing scripts may parse it.
  [[ $port != 0 || $program != zkServer.sh ]] || troupe status "${node_options[@]}" || true
  print_mode || return 1
}

# Like Bitnami's healthcheck.sh, this needs no quorum.
answers_clients() {
  read_client_address
  if [ "$port" = 0 ]; then
    (: > "/dev/tcp/$host/$tls_port")
  else
    [ -n "$(ask_srvr "$host" "$port")" ]
  fi
}

# Writes the hosts of the members in the configuration $1. The first line has the node's own.
write_awaited_names() {
  local own member='s/^  {id = \([0-9]*\), address = "\[\{0,1\}\([^]"]*\)\]\{0,1\}:[0-9]*".*/\1 \2/p'
  own=$(sed -n 's/^id = //p' <<< "$1")
  { sed -n "$member" <<< "$1" | sed -n "s/^$own //p" && sed -n "$member" <<< "$1" | sed 's/^[0-9]* //'; } 2> /dev/null > "$awaited_names" || true
}

# Opening a UDP socket sends nothing. A lookup that the engine forwards to an unreachable server must not outlast the check.
resolves() {
  # shellcheck disable=SC2016  # The inner shell expands it.
  timeout 2 bash -c ': > "/dev/udp/$0/9"' "$1" 2> /dev/null
}

# Swarm publishes a container's name only once it is healthy, and the quorum needs those names. So a node that lacks a name is
# healthy too, until it has served. It opens no port while it lacks its own name; otherwise it must have loaded its data.
check_health() {
  local names=() name
  if print_status; then
    rm -f "$awaited_names" 2> /dev/null || true
    return 0
  fi
  [ ! -r "$awaited_names" ] || mapfile -t names < "$awaited_names"
  for name in "${names[@]}"; do
    ! resolves "$name" || continue
    [ "$name" = "${names[0]}" ] || answers_clients || return 1
    echo "Waiting for the name $name"
    return 0
  done
  return 1
}

# Confluent's `cub zk-ready HOST:PORT[,...] SECONDS`.
run_cub() {
  [[ $# = 3 && $1 = zk-ready && $3 =~ ^[0-9]+$ ]] || fail "cub supports only: cub zk-ready HOST:PORT SECONDS"
  local server servers deadline=$((SECONDS + 10#$3))
  IFS=, read -r -a servers <<< "${2%%/*}"
  while true; do
    for server in "${servers[@]}"; do
      [[ $server = *:* ]] || server+=:2181
      ! ask_srvr "${server%:*}" "${server##*:}" 2> /dev/null | grep ^Mode: || return 0
    done
    [ $SECONDS -lt $deadline ] || break
    sleep 0.5
  done
  warn "no server of $2 has served within $3 seconds"
  return 1
}

# Confluent's `zookeeper-shell HOST:PORT [COMMAND...]`.
run_zookeeper_shell() {
  [ $# != 0 ] || fail "the server is missing: zookeeper-shell HOST:PORT [COMMAND...]"
  exec zkCli -server "$@"
}
