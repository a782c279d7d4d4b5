# shellcheck shell=bash
# The formatters, and the linters other than clang-tidy. Each function installs what it lacks. They need .ci/steps.sh and `set -e`.

# scripts ENDING INTERPRETER: the files with that ending, and those whose first line names the interpreter.
scripts() {
  {
    files "*.$1"
    git -c core.quotePath=false grep -nIE --untracked "^#!.*[/ ]($2)( |\$)" | sed -n 's/:1:#!.*//p'
  } | sort -u
}

# for_new_python COMMAND...: runs the command with the Python files that are not in .ci/old_python.txt.
for_new_python() { scripts py python3 | { grep -vxFf .ci/old_python.txt || true; } | xargs -rd '\n' "$@"; }

# for_changed PATTERN COMMAND...: runs the command with the matching files that are new or changed since the baseline.
for_changed() {
  local lines changed
  use_python
  lines=$(files "$1" | python3 -B tests/structure/baseline.py)
  if [ -z "$lines" ]; then
    echo "No file is new or changed."
    return
  fi
  mapfile -t changed <<< "$lines"
  "${@:2}" "${changed[@]}"
}

# run_clang_format OPTION...
run_clang_format() {
  install_packages git clang-format-22
  for_changed '*.[ch]pp' clang-format-22 "$@"
}

format_python() {
  install_packages git
  use_python
  for_new_python ruff check --quiet --select I --fix  # The formatter does not sort imports.
  for_new_python ruff format
}

lint_ruff() {
  install_packages git
  use_python
  scripts py python3 | xargs -d '\n' ruff check --select E,F,W
  for_new_python ruff check
  for_new_python ruff format --diff
}

lint_mypy() {
  install_packages git
  use_python
  scripts py python3 | grep '^packaging/' | xargs -d '\n' mypy --config-file=.ci/mypy.ini
}

lint_shellcheck() {
  install_packages git shellcheck
  scripts sh 'sh|bash' | xargs -d '\n' shellcheck --external-sources
}

lint_eslint() {
  require_tools node
  mkdir -p build/eslint
  cp -r .ci/eslint/. build/eslint  # The configuration must lie beside the packages that it imports.
  npm ci --prefix build/eslint --prefer-offline --ignore-scripts --no-audit --no-fund
  build/eslint/node_modules/.bin/eslint --config build/eslint/eslint.config.mjs --max-warnings 0 server/http/console
}

run_gofmt_and_vet() {
  local file
  require_tools go
  diff /dev/null <(gofmt -d "$@" 2>&1)
  for file in "$@"; do
    (cd "$(dirname "$file")" && go vet .)
  done
}

lint_go() {
  install_packages git
  for_changed '*.go' run_gofmt_and_vet
}

run_checkstyle() {
  local classpath
  require_tools java mvn
  classpath=$(PYTHONPATH=tests/support python3 -B -c 'import packages; print(packages.maven("com.puppycrawl.tools:checkstyle:14.6.0"))')
  java -cp "$classpath" com.puppycrawl.tools.checkstyle.Main -c .ci/checkstyle.xml "$@"
}

lint_java() {
  install_packages git
  for_changed '*.java' run_checkstyle
}
