# shellcheck shell=bash
# `./dev package` and `./dev release`. ./dev sources this file, and defines what it uses.
# shellcheck disable=SC2154

artifacts=$PWD/build/release/packages
image_packages=(bash busybox-static curl netcat-openbsd util-linux ca-certificates)
health_check_packages=(curl netcat-openbsd wget) # of packaging/container/Containerfile

# Sets preset, executable, package_release, parts and source_parts.
read_release_arguments() {
  preset=optimized
  executable=build/optimized/troupe
  package_release=1
  parts=()
  source_parts=()
  local word
  for word in "$@"; do
    case "$command $word" in
      *" --plain") preset=release executable=build/troupe ;;
      *" deb" | *" archive" | *" client" | *" rpm" | *" image" | *" chart") parts+=("$word") ;;
      "release compose" | "release disks" | "release embedded" | "release kubelet" | "release sbom" | "release publish") parts+=("$word") ;;
      "package "*[!0-9]*) refuse_argument "$word" ;;
      "package "[1-9]*) package_release=$word ;;
      "release compose-from-source" | "release debian-12" | "release debian-13" | "release debian-testing") source_parts+=("$word") ;;
      *) refuse_argument "$word" ;;
    esac
  done
}

has_part() { [[ " ${parts[*]} " = *" $1 "* ]]; }

# require_from_conda DIRECTORY PROGRAM PACKAGE...
require_from_conda() {
  install_from_conda "$@" && return
  echo "$2 is missing, and Debian has no suitable package of it. Install micromamba, which fetches it from conda-forge." >&2
  exit 2
}

# The programs that pack and publish need only the standard library, and so no virtual environment.
require_python() {
  local needed found
  needed=$(cat .python-version)
  found=$(python3 -c 'import sys; print(*sys.version_info[:2], sep=".")' 2> /dev/null) || true
  is_at_least "$needed" "$found" && return
  echo "./dev $command needs Python $needed as python3, but PATH has ${found:-none}. packaging/install-toolchain DIRECTORY installs it." >&2
  exit 2
}

# install_for_parts PACKAGE...
install_for_parts() {
  require_python
  local needed=(binutils "$@")
  ! has_part deb || needed+=(dpkg-dev file)
  ! has_part rpm || needed+=(rpm)
  ! has_part image || needed+=(buildah "${image_packages[@]}")
  install_build_packages "${needed[@]}"
  ! has_part chart || require_from_conda helm helm kubernetes-helm
}

pack_parts() {
  if [ "$preset" = optimized ]; then
    optimize
  else
    step "build"
    build release troupe
  fi
  mkdir -p "$artifacts"
  local part
  for part in "${parts[@]}"; do
    [[ $part != compose && $part != disks && $part != embedded && $part != kubelet && $part != sbom && $part != publish ]] || continue
    step "pack $part"
    case $part in
      deb)
        build "$preset" installed
        (cd build/"$preset" && cpack -D CPACK_DEBIAN_PACKAGE_RELEASE="$package_release" -B "$artifacts")
        ;;
      client)
        build "$preset" troupe_testing troupe_package_headers troupe_private_libraries
        packaging/bundle/pack-client --build=build/"$preset" --to="$artifacts"
        ;;
      chart) build/helm/bin/helm package packaging/helm --destination "$artifacts" ;;
      *) packaging/bundle/pack "$part" --build=build/"$preset" --to="$artifacts" --release="$package_release" ;;
    esac
  done
  compgen -G "$artifacts/troupe*" > /dev/null || return 0  # Some parts pack nothing.
  (cd "$artifacts" && sha256sum troupe* > SHA256SUMS)
  du -h "$artifacts"/troupe*
}

# Installing Debian's packages would start a service. The tests start a daemon of their own (tests/release/engine.py).
unpack_docker() {
  install_packages iptables iproute2 libseccomp2 libdevmapper1.02.1 mmdebstrap
  require_from_conda compose docker-compose docker-compose
  [ ! -e build/docker/complete ] || return 0
  mkdir -p build/docker
  local name names=(docker.io containerd runc tini)
  # Since Debian 13, the client is a package of its own.
  [ -z "$(offered_version docker-cli)" ] || names+=(docker-cli)
  for name in "${names[@]}"; do
    (cd build/docker && apt-get download -q "$name" && dpkg-deb --extract "$name"_*.deb . && rm "$name"_*.deb)
  done
  touch build/docker/complete
}

# The folder may also have the packages of an earlier version.
dependencies_of_deb() {
  local version
  version=$("$executable" --version | cut -d ' ' -f 2)
  dpkg-deb --field "$artifacts/troupe_$version-$package_release"_*.deb Depends | sed 's/ ([^)]*)//g; s/,//g'
}

# The tests upgrade from this package, and go back to it. Debian's compiler has built that release, which brings no runtime.
pack_former_deb() {
  [ -z "${TROUPE_FORMER_DEB-}" ] || return 0
  local release folder
  release=$(awk 'END { print $1 }' tests/releases.txt)
  folder=$PWD/build/former/$release-deb
  if ! compgen -G "$folder/packages/troupe_*.deb" > /dev/null; then
    mkdir -p "$folder"
    git archive "$release" | tar x -C "$folder"
    (cd "$folder" && cmake --preset release -DCMAKE_CXX_COMPILER=g++-12 && cmake --build --preset release --target installed &&
      cd build/release && cpack -B "$folder/packages")
  fi
  TROUPE_FORMER_DEB=$(compgen -G "$folder/packages/troupe_*.deb")
  export TROUPE_FORMER_DEB
}

make_machine_root() {
  local needs=()
  ! has_part deb || read -r -a needs < <(dependencies_of_deb)
  tests/release/machine-root build/machines "${needs[@]}"
}

make_docker_roots() {
  local needs
  ! has_part image || tests/release/docker-root build/docker/zookeeper.tar zookeeper default-jre-headless
  has_part compose || return 0
  read -r -a needs < <(dependencies_of_deb)
  tests/release/docker-root build/docker/runtime.tar "${needs[@]}" "${health_check_packages[@]}"
}

# The tests put it into new roots at the same path, because a conda environment cannot be moved.
install_toolchain_for_roots() { packaging/install-toolchain build/toolchain > /dev/null; }

# These parts use no artifact: each compiles the source in a new system, as a new user does.
test_source_part() {
  install_packages git mmdebstrap
  if [ "$1" = compose-from-source ]; then
    use_python
    unpack_docker
    install_toolchain_for_roots
    tests/release/docker-root build/docker/source.tar "${build_packages[@]}" libc6-dev dpkg-dev file adduser ca-certificates "${health_check_packages[@]}"
    python3 -B tests/release/compose_from_source.py
  else
    rm -rf --one-file-system "build/$1"
    tests/release/debian-root "${1#debian-}" "build/$1"
  fi
}

package() {
  read_release_arguments "$@"
  [ ${#parts[@]} != 0 ] || parts=(deb)
  install_for_parts
  pack_parts
}

publish() {
  require_python
  case " $* " in
    "  " | *" --help "* | *" -h "*) ;;
    *)
      install_packages buildah ca-certificates
      require_from_conda helm helm kubernetes-helm
      ;;
  esac
  packaging/publish "$@"
}

# Installing Debian's package would start a service.
unpack_registry() {
  [ ! -x build/registry/usr/bin/docker-registry ] || return 0
  mkdir -p build/registry
  (cd build/registry && apt-get download -q docker-registry && dpkg-deb --extract docker-registry_*.deb . && rm docker-registry_*.deb)
}

release() {
  read_release_arguments "$@"
  if [ "$(id -u)" != 0 ]; then
    echo "./dev release must run as root, because its tests make namespaces and scratch roots. ./dev package only packs." >&2
    exit 2
  fi
  local part
  for part in "${source_parts[@]}"; do
    independent_step "$part" test_source_part "$part"
  done
  [ ${#source_parts[@]} = 0 ] || [ ${#parts[@]} != 0 ] || return 0
  [ ${#parts[@]} != 0 ] || parts=(archive client deb rpm image compose chart sbom publish embedded disks)
  local tests skipped=() needed=(openssl iproute2 debootstrap busybox-static git)
  tests="^release/($(IFS='|' && echo "${parts[*]}"))\$"
  ! has_part deb || tests+='|^package/debian$|^release/(deb_service|init_machines|deploy_directory|deploy_effect|deploy_machine|deploy_package|deploy_rounds|deploy_story|deploy_withdrawal|disaster_runbooks|from_debian|from_archive|from_one_server|live_migration)$'
  ! has_part image || tests+='|^release/(swarm|zookeeper_image)$'
  ! has_part embedded || tests+='|^package/'
  has_part deb || skipped=(-E '^package/debian$')
  ! has_part kubelet || tests+='|^release/real_kubelet$' needed+=(qemu-system-x86 mmdebstrap e2fsprogs)
  ! has_part kubelet || has_part chart || parts+=(chart)
  ! has_part publish || has_part chart || parts+=(chart)
  ! has_part compose || has_part deb || parts+=(deb)
  ! has_part sbom || has_part archive || parts+=(archive)
  ! has_part sbom || has_part image || parts+=(image)
  ! has_part chart || has_part image || parts+=(image)  # The pods run in it.
  if has_part image || has_part deb; then
    require_tools java
    needed+=(zookeeper libcurator-recipes-java)
  fi
  if has_part deb || has_part rpm; then needed+=(mmdebstrap systemd-container openssh-client); fi
  ! has_part disks || needed+=(e2fsprogs xfsprogs)
  ! has_part client || needed+=(clang-22 libgtest-dev)
  if has_part embedded || has_part deb; then needed+=(g++-12); fi  # It built the release before, and its plug-ins.
  step "install"
  use_python
  install_for_parts "${needed[@]}"
  [[ $tests != *chart* && $tests != *kubelet* ]] || require_from_conda kubernetes kubectl kubernetes-server kubernetes-client kubernetes-node etcd
  ! has_part kubelet || [ -e build/guest/complete ] || tests/release/guest/make-root build/guest
  ! has_part deb || install_toolchain_for_roots
  if has_part archive || has_part deb; then install_rclone; fi
  ! has_part deb || unpack_prometheus
  ! has_part sbom || require_from_conda syft syft syft
  ! has_part sbom || require_from_conda trivy trivy trivy
  [[ $tests != *image* && $tests != *compose* ]] || unpack_docker
  ! has_part publish || require_from_conda actionlint actionlint actionlint
  ! has_part publish || unpack_registry
  pack_parts
  step "tests"
  [[ $tests != *image* && $tests != *compose* ]] || make_docker_roots
  if has_part deb || has_part rpm; then make_machine_root; fi
  build release troupe bank throwing_plugin
  ! has_part compose || build release client_actor
  ! has_part deb || build release installed
  ! has_part deb || pack_former_deb
  ctest --preset release -L release -R "$tests" "${skipped[@]}"
  tests/support/skips.py --strict build/release/Testing/Temporary/LastTest.log
}
