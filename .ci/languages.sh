# shellcheck shell=bash
# The tools of Go, Rust, Java and Node.js that some tests and linters need. .ci/steps.sh sources this file.

# require_tools NAME...: exits unless PATH has each of these tools (go, cargo, java, mvn, node) in the required release or a later one.
require_tools() {
  local name title minimum address query found problems=
  for name in "$@"; do
    case $name in
      go) title=Go minimum=1.27 address=https://go.dev/dl/ query=(go version) ;;
      cargo) title=Rust minimum=1.100 address=https://rustup.rs/ query=(cargo --version) ;;
      java) title="the JDK of Java" minimum=25 address=https://adoptium.net/ query=(javac --version) ;;  # A runtime alone has no javac.
      mvn) title=Maven minimum=3.10 address=https://maven.apache.org/download.cgi query=(mvn --version) ;;
      node) title=Node.js minimum=26 address=https://nodejs.org/en/download query=(node --version) ;;
      *) echo "require_tools: '$name' is not one of go, cargo, java, mvn and node" >&2 && exit 2 ;;
    esac
    found=
    if [[ " $("${query[@]}" 2> /dev/null || true)" =~ \ (go|v)?([0-9][0-9.]*) ]]; then found=${BASH_REMATCH[2]}; fi
    printf '%s\n' "$minimum" "$found" | sort --version-sort --check=quiet ||
      problems+="  $title $minimum or later, from $address; PATH has ${found:-none}"$'\n'
  done
  [ -n "$problems" ] || return 0
  printf 'This command needs:\n%sInstall what is listed, and put its folder bin first in PATH.\n' "$problems" >&2
  exit 2
}
