# shellcheck shell=bash
# Turns the variables of ZooKeeper's images, which variables.tsv lists, into a zoo.cfg.
# shellcheck disable=SC2034,SC2154  # The entry point sources this file, and its parts share their variables.

bitnami_guards=(ZOO_{ENABLE_AUTH,ENABLE_QUORUM_AUTH,TLS_CLIENT_ENABLE,TLS_QUORUM_ENABLE})

# Sets rows to the names in variables.tsv, and the arrays of its columns.
read_table() {
  local name images key kind switch default
  rows=()
  declare -gA images_of=() key_of=() kind_of=() switch_of=() default_of=()
  while read -r name images key kind switch default; do
    [[ $name = [A-Z]* ]] || continue
    rows+=("$name")
    images_of[$name]=$images
    key_of[$name]=$key
    kind_of[$name]=${kind:-text}
    switch_of[$name]=${switch#-}
    default_of[$name]=$default
  done < "$scripts/variables.tsv"
}

# Prints the manual's list.
print_variables() {
  local images name names
  read_table
  printf '| image | variables that keep their meaning |\n|---|---|\n'
  for images in official,Bitnami official Bitnami Confluent; do
    names=
    for name in "${rows[@]}"; do
      [ "${images_of[$name]}" != "$images" ] || names+=", \`$name\`"
    done
    echo "| ${images/,/ and } | ${names#, } |"
  done
}

# In Bitnami's image, NAME_FILE names a file with the value of NAME. A value that is not exported stays out of the node's environment.
read_variable_files() {
  local name file value problem
  # Such a node reads no variable.
  if has_mounted_node_conf || [ -e "$own_volume/identity" ]; then
    return 0
  fi
  for name in "${rows[@]}"; do
    [[ ${images_of[$name]} = *Bitnami* && $name != *\* ]] || continue
    file=${name}_FILE
    [ -n "${!file:-}" ] || continue
    if [[ ! -r ${!file} || -d ${!file} ]]; then
      # Bitnami's image starts without such a file, but a feature that is switched on must not lack its part.
      problem="user $(id -u) cannot read the file that $file names: mount it, and make it readable"
      [[ -z ${switch_of[$name]} ]] || ! is_yes "${switch_of[$name]}" || fail "$problem"
      warn "$problem"
      continue
    fi
    value=$(< "${!file}")
    value=${value#$'\xef\xbb\xbf'}
    printf -v "$name" %s "${value%$'\r'}"
    used+=("$file")
  done
}

is_yes() {
  local value=${!1:-}
  [[ ${value,,} =~ ^(yes|true|1)$ ]]
}

is_no() {
  local value=${!1:-}
  [[ ${value,,} =~ ^(no|false|0)$ ]]
}

is_number() {
  [[ ${!1:-} =~ ^[[:space:]]*-?[0-9]+[[:space:]]*$ ]]
}

# Prints the ZOO_CFG_* variables that name a key. No key is all capitals, and servers come from ZOO_SERVERS. The others count as
# ignored, so that one such as ZOO_CFG_ENFORCE_AUTH_ENABLED stops the start.
list_key_variables() {
  local name
  for name in "${!ZOO_CFG_@}"; do
    [[ $name = "${name^^}" || $name = ZOO_CFG_server_[0-9]* ]] || echo "$name"
  done
}

# Whether a variable asks for something that only a zoo.cfg provides.
has_variable_for_zoo_cfg() {
  local name
  for name in "${rows[@]}"; do
    [[ ${images_of[$name]} != Confluent && -z ${switch_of[$name]} ]] || continue
    case ${kind_of[$name]} in
      text) [ -z "${!name:-}" ] || return 0 ;;
      number) ! is_number "$name" || return 0 ;;
      flag | switch) ! is_yes "$name" || return 0 ;;
    esac
  done
  [ -n "$(list_key_variables)" ]
}

has_bitnami_variables() {
  local name
  for name in "${rows[@]}"; do
    [[ ${images_of[$name]} != Bitnami || $name = *\* || -z ${!name:-} ]] || return 0
  done
  return 1
}

# Sets level, which may be empty.
take_log_level() {
  local name value
  level=
  for name in "${rows[@]}"; do
    [[ ${kind_of[$name]} = level && -n ${!name:-} ]] || continue
    value=${!name%%,*} # Log4j's appenders follow the level.
    case ${value,,} in
      trace | debug | info | warn | error) level=${value,,} ;;
      all) level=trace ;;
      fatal | off) level=error ;;
      *) continue ;;
    esac
    used+=("$name")
  done
}

# Kubernetes defines variables for each service, such as ZOO_PORT=tcp://10.0.0.1:2181 for one that is named "zoo".
unset_service_variables() {
  local name
  for name in "${!ZOO_@}" "${!ZOOKEEPER_@}" "${!ZK_@}" "${!KAFKA_@}"; do
    case $name=${!name} in
      *_PORT=tcp://* | *_PORT=udp://* | *_SERVICE_HOST=* | *_SERVICE_PORT*=* | *_PORT_*_TCP*=* | *_PORT_*_UDP*=*) unset "$name" ;;
    esac
  done
}

is_any_set() {
  local name
  for name; do
    [ -z "${!name:-}" ] || return 0
  done
  return 1
}

# Confluent's image needs one of its two ports.
has_confluent_variables() {
  is_any_set ZOOKEEPER_{CLIENT_PORT,SECURE_CLIENT_PORT,SERVERS} && ! is_any_set ZOO_SERVERS ZOO_MY_ID
}

is_set_up_for_zookeeper() {
  ! has_mounted_node_conf || return 1
  [[ ! -f $conf_dir/zoo.cfg && ${#flag_scripts[@]} = 0 ]] || return 0
  ! is_any_set ZOO_{MY_ID,SERVERS,CFG_EXTRA,TICK_TIME,INIT_LIMIT,SYNC_LIMIT,MAX_CLIENT_CNXNS,STANDALONE_ENABLED,ADMINSERVER_ENABLED} \
    ZOO_{4LW_COMMANDS_WHITELIST,AUTOPURGE_PURGEINTERVAL,AUTOPURGE_SNAPRETAINCOUNT,DATA_DIR,DATA_LOG_DIR} {SERVER_,}JVMFLAGS || return 0
  # Earlier releases started from node.conf in spite of the following signs, so a node with such data continues to.
  [[ ! -e "$own_volume/identity" && $* != *data-dir* && $* != *members* ]] || return 1
  if has_confluent_variables || is_any_set ZOO_PORT{,_NUMBER} || [ "$(print_data_dir)" != "$own_volume" ]; then
    return 0
  fi
  has_variable_for_zoo_cfg
}

# A misspelt value must not turn a protection off. The value is not printed, because it may be a password in the wrong place.
refuse_unclear_guards() {
  local name
  for name in "${bitnami_guards[@]}" ALLOW_ANONYMOUS_LOGIN; do
    [ -z "${!name:-}" ] || is_yes "$name" || is_no "$name" || fail "$name is neither yes nor no: correct its value, and write it without inner quotes"
  done
}

# Whoever sets one of these relies on a protection that the node would run without. $1 is the file that configures the node.
refuse_bitnami_guards() {
  local name
  for name in "${bitnami_guards[@]}"; do
    ! is_yes "$name" || fail "$name=${!name} is not read, because the node is configured by $1: configure that protection there, and remove the variable"
    used+=("$name")
  done
}

# Prints the names of the variables, of any image of ZooKeeper, that are set and not in the array `used`.
list_ignored_variables() {
  local name names=("${!ZOO_@}" "${!ZOOKEEPER_@}" "${!ZK_@}" "${!KAFKA_@}")
  for name in {SERVER_,}JVMFLAGS JAVA_OPTS {JAVA_TOOL,JDK_JAVA,_JAVA}_OPTIONS EXTRA_ARGS; do
    [[ ! ${!name:-} =~ -D(zookeeper|java\.security)\. ]] || names+=("$name")
  done
  for name in "${names[@]}"; do
    [[ -z ${!name} || " ${used[*]} " = *" $name "* ]] || echo "$name"
  done
}

# Prints the variables that take any setting, in the words of the image that this container replaces.
print_variables_for_keys() {
  if has_confluent_variables; then
    echo "ZOOKEEPER_SERVERS, KAFKA_OPTS or a mounted $conf_dir/zoo.cfg"
  else
    echo "ZOO_SERVERS, ZOO_MY_ID, ZOO_CFG_EXTRA or JVMFLAGS"
  fi
}

# $1 is what configures the node. Values may be passwords, so none is printed.
report_ignored_variables() {
  local name
  for name in $(list_ignored_variables); do
    warn "$name is ignored: remove the variable, and configure its effect in $1 if you need it"
  done
}

# Without a mounted file, nothing else is likely to provide the ensemble or the protection that these ask for. $1 is the remedy.
refuse_ignored_switches() {
  local name value
  for name in $(list_ignored_variables); do
    value=${!name}
    [[ ! ${value,,} =~ ^(no|false|none)$ ]] || continue
    case ${name^^} in
      # ZooKeeper has never read this key, so the variable has protected nothing.
      ZOO*_REQUIRE_CLIENT_AUTH_SCHEME) ;;
      ZOO_SERVERS_FILE | ZOO_SERVER_ID_FILE | ZOO_ENABLE_*AUTH_FILE | ZOO_TLS_*_ENABLE_FILE | ZOO*_SERVER_[0-9]* | \
        ZOO*_SECURE*CLIENT*PORT | ZOO*SSLQUORUM | ZOO*_SSL_QUORUM | ZOO*REQUIRE*AUTH* | ZOO*REQUIRE*SASL | ZOO*ENFORCE_AUTH*)
        fail "$name is a variable that this container does not read: configure that in $1, and remove it"
        ;;
    esac
  done
}

# Each container of such an ensemble would serve a tree of its own. $1 is the reason and the remedy.
refuse_ignored_confluent_ensemble() {
  [ -n "${ZOOKEEPER_SERVER_ID:-}" ] && [[ ${ZOOKEEPER_SERVERS:-} = *\;* ]] || return 0
  fail "ZOOKEEPER_SERVERS lists an ensemble, but is not read, because $1"
}

has_setting() {
  [[ -n ${settings[$1]:-} || " ${extra_lines[*]}" = *" $1="* ]]
}

# take KEY VARIABLE [DEFAULT]. ZOO_CFG_EXTRA takes precedence, and then the first value for a key.
take() {
  ! has_setting "$1" || return 0
  [ -z "${!2:-}" ] || used+=("$2")
  settings[$1]=${!2:-${3:-}}
}

# A value that is neither yes nor no is left to report_ignored_variables.
take_flag() {
  local value=false
  is_yes "$1" || is_no "$1" || return 0
  ! has_setting "${key_of[$1]}" || return 0
  ! is_yes "$1" || value=true
  settings[${key_of[$1]}]=$value
  used+=("$1")
}

# A value that is not a number is left to report_ignored_variables.
take_number() {
  local key=${key_of[$1]}
  if is_number "$1"; then
    take "$key" "$1"
  elif ! has_setting "$key"; then
    settings[$key]=${default_of[$1]}
  fi
}

# The key of a switch is the list of lines that it adds.
take_switch() {
  local line
  is_yes "$1" || is_no "$1" || [ -z "${!1:-}" ] || warn "$1 is neither yes nor no, and counts as no: correct its value"
  used+=("$1")
  is_yes "$1" || return 0
  for line in ${key_of[$1]//,/ }; do
    has_setting "${line%%=*}" || settings[${line%%=*}]=${line#*=}
  done
}

# Takes the rows of the official image and Bitnami's. As there, ZOO_CFG_a_b is the key a.b, and overrides the other variables.
take_zoo_settings() {
  local name key
  for name in $(list_key_variables); do
    key=${name#ZOO_CFG_}
    take "${key//_/.}" "$name"
  done
  for name in "${rows[@]}"; do
    [ "${images_of[$name]}" != Confluent ] || continue
    [ -z "${switch_of[$name]}" ] || is_yes "${switch_of[$name]}" || continue
    case ${kind_of[$name]} in
      text) take "${key_of[$name]}" "$name" "${default_of[$name]}" ;;
      number) take_number "$name" ;;
      flag) take_flag "$name" ;;
      switch) take_switch "$name" ;;
      login) used+=("$name") ;;
    esac
  done
}

take_confluent_settings() {
  local name row id entries prefix
  for name in "${!ZOOKEEPER_@}"; do
    for row in "${rows[@]}"; do
      # Files differ in where they put the underscores.
      [[ ${kind_of[$row]} != text || ${row//_/} != "${name//_/}" ]] || take "${key_of[$row]}" "$name"
    done
  done
  for prefix in group weight; do
    name=ZOOKEEPER_${prefix^^}S
    IFS=';' read -r -a entries <<< "${!name:-}"
    for id in "${!entries[@]}"; do
      settings[$prefix.$((id + 1))]=${entries[id]}
    done
    used+=("$name")
  done
}

# The variable $1 has entries HOST:PORT:PORT[:ROLE][::ID], as in Bitnami's and Confluent's images. Without ids, they count from 1.
take_server_list() {
  local entries entry id position=0
  local form='^((\[[^]]+\]|[^:]+):[0-9]+:[0-9]+(:observer|:participant)?)(::([0-9]+))?$'
  local other_form=
  [ "$1" != ZOO_SERVERS ] || other_form=", or each as server.ID=HOST:2888:3888;2181"
  IFS=$',; \t\n' read -r -d '' -a entries <<< "${!1}" || true
  for entry in "${entries[@]}"; do
    [[ $entry =~ $form ]] || fail "$1 has '$entry': write each server as HOST:2888:3888$other_form"
    position=$((position + 1))
    id=${BASH_REMATCH[5]:-$position}
    [ -z "${settings[server.$id]:-}" ] || fail "$1 has two servers with the id $id: end each entry with its own ::ID"
    settings[server.$id]=${BASH_REMATCH[1]}
  done
  listed_servers=$position
}

take_server_lines() {
  local line
  read -r -d '' -a server_lines <<< "$ZOO_SERVERS" || true
  for line in "${server_lines[@]}"; do
    # The node would skip a malformed server as an unknown key.
    [[ $line = server.*=* || ($line = *=* && ! $line =~ :[0-9]+:[0-9]+) || $line = group.*=* ]] ||
      fail "ZOO_SERVERS has '$line': write each server as server.ID=HOST:2888:3888;2181, or each as HOST:2888:3888"
  done
}

# $1 is the default.
take_client_port() {
  take clientPort ZOO_PORT_NUMBER
  take clientPort ZOO_PORT "$1"
}

take_servers() {
  local default_port=2181
  # A setup that names only a TLS port must not get a plain one.
  ! has_setting secureClientPort || default_port=
  if [[ ${ZOO_SERVERS:-} = *=* ]]; then
    take_server_lines
    [[ $ZOO_SERVERS = *\;* || $ZOO_SERVERS = *[cC]lientPort=* ]] || take_client_port "$default_port"
  elif [ -n "${ZOO_SERVERS:-}" ]; then
    take_server_list ZOO_SERVERS
    take_client_port 2181
  elif has_confluent_variables && [ -n "${ZOOKEEPER_SERVERS:-}" ]; then
    take_server_list ZOOKEEPER_SERVERS
    take_client_port "$default_port"
    used+=(ZOOKEEPER_SERVERS)
    [[ -n $id || $listed_servers -le 1 ]] || fail "ZOOKEEPER_SERVER_ID is missing: set it to this server's position in ZOOKEEPER_SERVERS"
  else
    has_confluent_variables || default_port=2181
    take_client_port "$default_port"
    # A single server needs no id, and may have left any in its volume.
    used+=(ZOO_SERVER_ID ZOOKEEPER_SERVER_ID)
    server_lines=("server.$(read_myid || echo "${id:-1}")=localhost:2888:3888${settings[clientPort]:+;${settings[clientPort]}}")
  fi
}

# `troupe migrate back` sets the old transaction log aside. A directory without one may not be mounted, or not be writable.
take_log_dir() {
  local log_dir
  log_dir=$(print_log_dir)
  [[ $log_dir = "$data_dir" || ! -e $log_dir/version-2 ]] || has_setting dataLogDir || settings[dataLogDir]=$log_dir
}

# Compose files for the official image and for Confluent's often set a variable of Bitnami's as well, so those two images are ruled out first.
# ALLOW_EMPTY_PASSWORD is a variable of Bitnami's recent images.
replaces_bitnamis_image() {
  ! is_any_set ZOO_MY_ID && ! has_confluent_variables || return 1
  has_bitnami_variables || is_any_set ALLOW_EMPTY_PASSWORD || [ -n "$(list_key_variables)" ] || [ "$data_dir" = "$bitnami_data" ]
}

# Whether a setting, or one of the flags $1, says whether or where the admin port listens.
configures_admin_port() {
  local key
  for key in admin.{enableServer,serverPort,serverAddress}; do
    ! has_setting "$key" || return 0
  done
  # Metrics at port 8080 are served by the admin port, at its address.
  [[ ${settings[metricsProvider.httpPort]:-} != 8080 && ${extra_lines[*]} != *metricsProvider.httpPort=8080* ]] || return 0
  [[ $1 =~ zookeeper\.admin\.(enableServer|server)|http-(port|address) ]]
}

# Sets extra_lines and backup from ZOO_CFG_EXTRA, which holds lines of zoo.cfg that are separated by blanks or line ends.
# Troupe's key `backup` is taken out first, because zoo.cfg has no such key, and because its value may contain blanks.
take_extra_lines() {
  local text=${ZOO_CFG_EXTRA:-} key='(^|[[:space:]])backup[[:space:]]*=[[:space:]]*' value='(\{("([^"\]|\\.)*"|[^"}])*\})'
  while [[ $text =~ $key$value ]]; do
    backup=${BASH_REMATCH[2]}
    text=${text/"${BASH_REMATCH[0]}"/ }
  done
  [[ $backup != *=* || $backup = *\"* ]] ||
    fail "backup=$backup in ZOO_CFG_EXTRA needs double quotes around the path. A shell removes them, unless you write ZOO_CFG_EXTRA='backup={to=\"/backups\"}'"
  [[ ! $text =~ $key ]] || warn 'backup in ZOO_CFG_EXTRA is ignored, because its value is not in braces: write backup={to="/backups"}'
  read -r -d '' -a extra_lines <<< "$text" || true
}

# Sets settings, server_lines, extra_lines, backup and listed_servers. The node's arguments follow.
take_variables() {
  declare -gA settings=([dataDir]=$data_dir)
  server_lines=() listed_servers=0
  take_extra_lines
  used+=(ZOO_SERVERS ZOO_CFG_EXTRA ZOO_DATA_LOG_DIR)
  take_zoo_settings
  take_anonymous_login
  local key default_words='' defaults=(tickTime=2000 initLimit=5 syncLimit=2)
  if has_confluent_variables; then
    take_confluent_settings
    defaults=(tickTime=3000 initLimit=10 syncLimit=5)
  elif has_bitnami_variables || [ "$data_dir" = "$bitnami_data" ]; then
    defaults=(tickTime=2000 initLimit=10 syncLimit=5)
    # Bitnami's default lacks ruok, but many health checks send it.
    default_words='srvr, mntr, ruok'
  fi
  # A line of the file would override a system property.
  local flags="$* ${JVMFLAGS:-} ${SERVER_JVMFLAGS:-} ${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} ${_JAVA_OPTIONS:-}"
  # The admin port lists connections and watched znodes without a login, and Bitnami's recent images keep it closed.
  if replaces_bitnamis_image && ! configures_admin_port "$flags"; then
    defaults+=(admin.serverAddress=127.0.0.1)
  fi
  defaults+=("4lw.commands.whitelist=$default_words" maxClientCnxns=60 standaloneEnabled=true admin.enableServer=true)
  for key in "${defaults[@]}"; do
    [[ ($key != 4lw.* && $key != admin.*) || $flags != *"zookeeper.${key%=*}="* ]] || continue
    has_setting "${key%=*}" || settings[${key%=*}]=${key#*=}
  done
  take_servers
  take_log_dir
}

print_zoo_cfg() {
  local key
  echo "# Written from the container's variables at each start."
  for key in "${!settings[@]}"; do
    [ -z "${settings[$key]}" ] || printf '%s=%s\n' "$key" "${settings[$key]}"
  done | sort
  printf '%s\n' "${server_lines[@]}" "${extra_lines[@]}"
}
