# shellcheck shell=bash
# What ./dev and .ci/run share: installing packages, building, and timing steps. They source it in the root of the repository.
. .ci/python.sh
. .ci/languages.sh

# shellcheck disable=SC2034  # the scripts that source this file use them
{
  build_packages=(libc6-dev ccache ninja-build pkg-config libcaf-dev capnproto libcapnp-dev liblmdb-dev libspdlog-dev libssl-dev libcli11-dev
    libmicrohttpd-dev libcurl4-openssl-dev libexpat1-dev libkrb5-dev libpcre2-dev libisal-dev libjs-chart.js libjs-codemirror node-diff
    libedit-dev libjemalloc-dev nlohmann-json3-dev zlib1g-dev libsnappy-dev libzstd-dev libsystemd-dev doctest-dev procps)
  sanitizer_packages=(clang-22 libclang-rt-22-dev mold)
  sanitized_targets=(unit_tests troupe troupe-simulate)
  short_test_packages=(git curl openssl libzookeeper-mt-dev zookeeper libcurator-recipes-java)
  test_packages=("${short_test_packages[@]}" dpkg-dev spin libsasl2-dev libsasl2-modules-gssapi-mit iproute2 nftables
    chromium chromium-driver libnss3-tools strace vde-switch vde-wirefilter)
  cores=$(nproc 2> /dev/null || echo 1)
}

# A new cloud machine runs apt by itself for some minutes. apt can wait only for the lock of dpkg, not for its own locks.
when_apt_is_free() {
  local errors deadline=$((SECONDS + 900))
  until { errors=$("$@" 2>&1 >&3); } 3>&1; do
    if [[ $errors != *"Could not get lock"* ]] || [ "$SECONDS" -ge "$deadline" ]; then
      echo "$errors" >&2
      return 1
    fi
    echo "Waiting for apt: $(grep -m 1 "Could not get lock" <<< "$errors")"
    sleep 5
  done
  [ -z "$errors" ] || echo "$errors" >&2
}

offered_version() { LC_ALL=C apt-cache policy "$1" | sed -nE 's/^ *Candidate: ([0-9]+:)?([0-9][0-9.]*).*/\2/p'; }

# is_at_least MINIMUM VERSION
is_at_least() { printf '%s\n' "$1" "$2" | sort --version-sort --check=quiet; }

# Exits unless PATH has the compiler and the CMake that Troupe needs. Debian's are too old.
require_compiler() {
  local found problems=
  found=$("${CXX:-g++}" -dumpversion 2> /dev/null || true)
  is_at_least 16 "$found" || problems+="  GCC 16 or later as ${CXX:-g++}; this system has ${found:-none}"$'\n'
  found=$(cmake --version 2> /dev/null | sed -n 's/^cmake version //p' || true)
  is_at_least 4.4 "$found" || problems+="  CMake 4.4 or later; this system has ${found:-none}"$'\n'
  [ -n "$problems" ] || return 0
  cat >&2 <<TEXT
Troupe needs these tools, which are missing or too old:
${problems}These commands install them from conda-forge, with micromamba (https://mamba.readthedocs.io):

  packaging/install-toolchain ~/toolchain
  export PATH=~/toolchain/bin:\$PATH
TEXT
  exit 2
}

# Exits if the distribution's libraries are too old. It needs apt's lists of packages.
require_libraries() {
  local minimum found problems=
  for minimum in libcurl4-openssl-dev=7.88 libssl-dev=3.0; do
    found=$(offered_version "${minimum%=*}")
    is_at_least "${minimum#*=}" "$found" || problems+="  ${minimum/=/ } or later; this system has ${found:-none}"$'\n'
  done
  [ -n "$problems" ] || return 0
  printf 'This system cannot build Troupe, which needs:\n%s' "$problems" >&2
  echo "Build on Debian 12 or 13, also in a container. The result of './dev package archive' then runs here (docs/install.md)." >&2
  exit 2
}

# The value of clang's --gcc-install-dir. Without it, clang takes Debian's older standard library.
gcc_install_dir() { dirname "$(realpath "$(g++ -print-libgcc-file-name)")"; }

install_packages() {
  command -v dpkg-query > /dev/null || {
    echo "This is not Debian or a relative of it: install what is the same as Debian 12's $* yourself." >&2
    return 0
  }
  local package missing=() as_root=()
  for package in "$@"; do
    case "$(dpkg-query -W -f '${Status}' "$package" 2> /dev/null || true)" in
      *" installed") ;;
      *) missing+=("$package") ;;
    esac
  done
  [ ${#missing[@]} != 0 ] || return 0
  if [ "$(id -u)" != 0 ]; then
    if ! command -v sudo > /dev/null; then
      echo "Missing, and there is no sudo here. As root: apt-get install --no-install-recommends ${missing[*]}" >&2
      exit 2
    fi
    as_root=(sudo)
  fi
  if ! command -v apt-get > /dev/null; then
    echo "Missing, and there is no apt-get here. Install: ${missing[*]}" >&2
    exit 2
  fi
  echo "Installing: ${missing[*]}"
  local apt=("${as_root[@]}" env LC_ALL=C DEBIAN_FRONTEND=noninteractive apt-get -q)
  when_apt_is_free "${apt[@]}" update
  [[ " ${missing[*]} " != *" libcaf-dev "* ]] || require_libraries  # The first build on this system.
  when_apt_is_free "${apt[@]}" install -y --no-install-recommends "${missing[@]}"
}

# install_build_packages [PACKAGE...]: what every build needs, and these packages.
install_build_packages() {
  require_compiler
  install_packages "${build_packages[@]}" "$@"
}

# install_from_conda DIRECTORY PROGRAM PACKAGE...: fails unless build/DIRECTORY/bin/PROGRAM is there afterwards.
install_from_conda() {
  local prefix=$PWD/build/$1
  if [ ! -x "$prefix/bin/$2" ] && command -v micromamba > /dev/null; then
    micromamba create -y -q -p "$prefix" --override-channels -c conda-forge "${@:3}" || true
  fi
  [ -x "$prefix/bin/$2" ]
}

# Without --fresh, CMake forgets a preset's variables when the preset names another compiler, and ignores a change of CXX.
configure() {
  local chosen=build/$1/chosen-compiler
  [ "build/$1/build.ninja" -nt CMakePresets.json ] && [ "$(cat "$chosen" 2> /dev/null)" = "${CXX-}" ] && return
  require_compiler
  cmake --fresh --preset "$1"
  echo "${CXX-}" > "$chosen"
}

# Compilers run about a tenth faster in a virtual machine if their heap has huge pages.
with_huge_pages() { GLIBC_TUNABLES=${GLIBC_TUNABLES:-glibc.malloc.hugetlb=1} "$@"; }

# In KiB. /proc/meminfo does not show the limit of a container.
available_memory() {
  {
    awk '$1 == "MemAvailable:" { print $2 }' /proc/meminfo
    awk '/^[0-9]/ { printf "%.0f\n", $1 / 1024 }' /sys/fs/cgroup/memory.max 2> /dev/null || true
  } | sort -n | sed -n 1p
}

# Ninja starts up to two compilers more than there are cores, which exhausts the memory of a virtual machine such as Docker Desktop's.
limit_compilers_to_memory() {
  [ -z "${CMAKE_BUILD_PARALLEL_LEVEL:-}" ] || return 0
  local memory jobs compiler_kib=2500000
  memory=$(available_memory)
  jobs=$((memory < compiler_kib ? 1 : memory / compiler_kib))
  [ "$jobs" -lt $((cores + 2)) ] || return 0
  echo "With $((memory / 1024)) MiB of free memory, the build uses CMAKE_BUILD_PARALLEL_LEVEL=$jobs."
  export CMAKE_BUILD_PARALLEL_LEVEL=$jobs
}

# build PRESET [TARGET...]. In CI it reports the errors of all files.
build() {
  local preset=$1
  shift
  configure "$preset"
  limit_compilers_to_memory
  with_huge_pages cmake --build --preset "$preset" ${1:+--target "$@"} ${CI:+-- -k 0}
}

# beside_load COMMAND...: keeps every core busy while the command runs. The load also ends if this script is killed.
beside_load() {
  local loops=() code=0
  while [ ${#loops[@]} -lt "$cores" ]; do
    setpriv --pdeathsig KILL sh -c 'while :; do :; done' &
    loops+=($!)
  done
  "$@" || code=$?
  kill "${loops[@]}" 2> /dev/null || true
  wait "${loops[@]}" 2> /dev/null || true
  return "$code"
}

# The files of the repository that match the patterns, also new ones that git does not know yet.
files() {
  local file
  git ls-files -zco --exclude-standard "$@" | while IFS= read -rd '' file; do
    if [ -f "$file" ] && [ ! -L "$file" ]; then echo "$file"; fi
  done
}

# step NAME ends the step before it and begins the next. When the script exits, it prints the time of each step.
step_name=
step_began=0
step_times=
steps_ended=false
some_step_failed=false

# The last command of a script. After a signal, the exit code that the trap sees is that of the last finished command, often 0.
end_steps() {
  local code=$?  # `set -e` lets a list pass that has failed to the left of &&
  steps_ended=true
  if [ "$code" = 0 ] && "$some_step_failed"; then
    end_step ""
    code=1
  fi
  return "$code"
}

step() {
  end_step ""
  step_name=$1
  step_began=$SECONDS
  trap 'print_steps $?' EXIT
  printf '\n== %s (%s)\n' "$1" "$(date +%H:%M:%S)"
}

# independent_step NAME COMMAND...: the command ends at its first error. The script then goes on, and fails at its end.
independent_step() {
  local code
  step "$1"
  # In a condition, bash would ignore `set -e`.
  set +e
  (set -e && "${@:2}")
  code=$?
  set -e
  [ "$code" != 0 ] || return 0
  end_step ": FAILED"
  some_step_failed=true
}

minutes_and_seconds() { printf '%3d:%02d' $(($1 / 60)) $(($1 % 60)); }

# end_step REMARK
end_step() {
  [ -z "$step_name" ] || step_times+="$(minutes_and_seconds $((SECONDS - step_began)))  $step_name$1"$'\n'
  step_name=
}

# The descendants of a process in our process group. The guard of a test has its own group, and must live to end the test's nodes.
descendants_of() {
  local child
  for child in $(pgrep --parent "$1" --pgroup 0); do
    [ "$child" != "$BASHPID" ] || continue
    echo "$child"
    descendants_of "$child"
  done
}

print_steps() {
  local verdict=passed descendants
  if [ "$1" = 0 ] && "$steps_ended"; then
    end_step ""
  else
    verdict=FAILED
    [ "$1" != 0 ] || verdict=INTERRUPTED
    end_step ": $verdict"
    mapfile -t descendants < <(descendants_of $$)
    kill "${descendants[@]}" 2> /dev/null || true
  fi
  printf '\n%s%s  in all: %s\n' "$step_times" "$(minutes_and_seconds $SECONDS)" "$verdict"
}
