# shellcheck shell=bash
# The virtual environment in which the tests, the site and the linters of Python run. .ci/steps.sh sources this file.

# Makes build/venv from .ci/requirements.txt unless it is current, and puts it first in PATH.
use_python() {
  local venv=$PWD/build/venv
  mkdir -p build
  # Two commands may start at once in a fresh clone.
  { flock 9 && { venv_is_current "$venv" || make_venv "$venv"; }; } 9> build/venv.lock || exit 2
  [[ $PATH == "$venv/bin:"* ]] || export PATH=$venv/bin:$PATH
}

# The scripts of a virtual environment contain its path, so a clone that has moved needs a new one.
venv_inputs() { echo "$1" && cat .python-version .ci/requirements.txt; }

venv_is_current() { [ -x "$1/bin/python3" ] && [ "$(cat "$1/inputs" 2> /dev/null)" = "$(venv_inputs "$1")" ]; }

make_venv() {
  local version python
  version=$(cat .python-version)
  # A link to the interpreter may lie in a home directory, which the other users of some tests cannot enter.
  if ! python=$("python$version" -c 'import os, sys; print(os.path.realpath(sys.executable))' 2> /dev/null); then
    echo "This command needs Python $version, but PATH has no python$version that runs." >&2
    echo "packaging/install-toolchain DIRECTORY installs it with micromamba. Then put DIRECTORY/bin first in PATH." >&2
    return 1
  fi
  install_packages libkrb5-dev || return  # The package kerberos is compiled from source.
  echo "Making build/venv with Python $version"
  if ! { "$python" -m venv --clear "$1" && "$1/bin/pip" install --quiet --no-deps -r .ci/requirements.txt && "$1/bin/pip" check; }; then
    echo "The packages of .ci/requirements.txt could not be installed in build/venv. Correct the error above, and repeat the command." >&2
    return 1
  fi
  venv_inputs "$1" > "$1/inputs"  # This comes last, so that an interrupted installation is repeated.
}
