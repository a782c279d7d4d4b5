# shellcheck shell=bash
# The logins of Bitnami's image: a JAAS file, and the ACL of a new tree. No password becomes an argument or a part of a message.
# shellcheck disable=SC2034,SC2154  # The entry point sources this file, and its parts share their variables.

jaas_property=java.security.auth.login.config
# locate_files sets this if the variables configure the node.
jaas_file=

# Sets users and passwords from the variables that $1 and $2 name.
read_logins() {
  local user
  IFS=$',; \t\r\n' read -r -d '' -a users <<< "${!1:-}" || true
  IFS=$',; \t\r\n' read -r -d '' -a passwords <<< "${!2:-}" || true
  [ ${#users[@]} = ${#passwords[@]} ] ||
    fail "$1 has ${#users[@]} users, but $2 has ${#passwords[@]} passwords: correct one of them. Commas, semicolons and blanks separate the entries"
  for user in "${users[@]}"; do
    [[ $user =~ ^[[:alnum:]._-]+$ ]] || fail "$1 has a user that does not fit into a JAAS file: use only letters, digits and ._-"
  done
}

# print_jaas_option NAME VALUE VARIABLE
print_jaas_option() {
  local value=${2//\\/\\\\}
  [[ $value != *\$\{*\}* ]] || fail "$3 has \${...}, which a JAAS file takes for a system property: choose another password"
  printf ' %s="%s"' "$1" "${value//\"/\\\"}"
}

# print_server_section SECTION USERS_VARIABLE PASSWORDS_VARIABLE
print_server_section() {
  local users passwords index
  read_logins "$2" "$3"
  printf '%s { org.apache.zookeeper.server.auth.DigestLoginModule required' "$1"
  for index in "${!users[@]}"; do
    print_jaas_option "user_${users[index]}" "${passwords[index]}" "$3"
  done
  echo '; };'
}

print_jaas_file() {
  if is_yes ZOO_ENABLE_AUTH && is_any_set ZOO_SERVER_{USERS,PASSWORDS}; then
    print_server_section Server ZOO_SERVER_{USERS,PASSWORDS}
  fi
  if is_yes ZOO_ENABLE_AUTH && is_any_set ZOO_CLIENT_USER; then
    printf 'Client { org.apache.zookeeper.server.auth.DigestLoginModule required'
    print_jaas_option username "$ZOO_CLIENT_USER" ZOO_CLIENT_USER
    print_jaas_option password "${ZOO_CLIENT_PASSWORD:-}" ZOO_CLIENT_PASSWORD
    echo '; };'
  fi
  # The nodes derive their secret from these users, so they need no section for the learner.
  if is_yes ZOO_ENABLE_QUORUM_AUTH; then
    is_any_set ZOO_QUORUM_SERVER_USERS || fail "ZOO_ENABLE_QUORUM_AUTH needs ZOO_QUORUM_SERVER_USERS and ZOO_QUORUM_SERVER_PASSWORDS: set them"
    print_server_section QuorumServer ZOO_QUORUM_SERVER_{USERS,PASSWORDS}
  fi
}

write_jaas_file() {
  local text
  text=$(print_jaas_file) || exit
  rm -f "$jaas_file"
  [ -z "$text" ] || (umask 077 && printf '%s\n' "$text" > "$jaas_file")
}

has_client_logins() {
  is_yes ZOO_ENABLE_AUTH && is_any_set ZOO_SERVER_USERS
}

take_anonymous_login() {
  has_client_logins && is_no ALLOW_ANONYMOUS_LOGIN || return 0
  has_setting sessionRequireClientSASLAuth || settings[sessionRequireClientSASLAuth]=true
}

# Whether the configuration $1 demands a login or a certificate.
demands_login() {
  grep -q '^enforce-auth-schemes = \["' <<< "$1" || [ "$(grep -cxE '(client|actor)-port = 0|tls-client-certificates = "need"' <<< "$1")" = 3 ]
}

# Whether the configuration $1 has SASL users from another source than the variables, such as a JAAS file that JVMFLAGS names.
has_other_logins() {
  grep -E '^(sasl-users|kerberos-keytab) = ".+"' <<< "$1" | grep -qvxF "sasl-users = \"$jaas_file\""
}

# With ALLOW_ANONYMOUS_LOGIN=no, the node must demand a login or a certificate, from whichever source. With ZOO_ENABLE_AUTH=yes, it
# must at least have users. The node's arguments follow.
refuse_anonymous_access() {
  local config lacks_users=
  ! is_yes ZOO_ENABLE_AUTH || has_client_logins || lacks_users=true
  is_no ALLOW_ANONYMOUS_LOGIN || [ -n "$lacks_users" ] || return 0
  # The node reports an invalid configuration itself. Before the import, it would also refuse its usual directory.
  config=$(troupe node "$@" --set=data-dir=unused --print-config 2> /dev/null < /dev/null) || return 0
  ! demands_login "$config" || return 0
  ! is_no ALLOW_ANONYMOUS_LOGIN ||
    fail "ALLOW_ANONYMOUS_LOGIN forbids clients without a login, but no login is configured, so the node would admit them: set ZOO_ENABLE_AUTH=yes, ZOO_SERVER_USERS and ZOO_SERVER_PASSWORDS, or demand a login in the mounted configuration"
  has_other_logins "$config" ||
    fail "ZOO_ENABLE_AUTH protects nothing without users: set ZOO_SERVER_USERS and ZOO_SERVER_PASSWORDS, or remove the variable"
}

# Bitnami's image admits clients without a login, and protects a new tree by an ACL. Prints that ACL as a value of `bootstrap-acls`.
print_bootstrap_acls() {
  local users passwords path user list=
  read_logins ZOO_SERVER_{USERS,PASSWORDS}
  for path in / /zookeeper /zookeeper/quota; do
    for user in "${users[@]}"; do
      list+=", \"$path=sasl:$user:cdrwa\""
    done
  done
  echo "[${list#, }]"
}

# As in Bitnami's image, the shell logs in as ZOO_CLIENT_USER.
run_zkcli() {
  locate_files
  if [ -r "$jaas_file" ] && grep -q '^Client ' "$jaas_file"; then
    export CLIENT_JVMFLAGS="-D$jaas_property=$jaas_file ${CLIENT_JVMFLAGS:-}"
  fi
  exec zkCli "$@"
}
