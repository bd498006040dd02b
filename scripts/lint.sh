#!/usr/bin/env bash
# lint.sh [rules|format|shell|workflows|python|js|rust|evm|tidy]...: what no compiler checks, all parts by default.
#   rules   scripts/lint.py: include floors, guards, banned calls, sizes, leftovers; scripts/check/imports.py: what tests import
#   format  every C file is as clang-format writes it
#   shell   shellcheck over the scripts
#   workflows  actionlint over the files for hosted CI
#   python  scripts/check/lint_new.py: ruff and mypy
#   js      scripts/check/lint_new.py: eslint and tsc
#   rust    scripts/check/lint_new.py: clippy
#   evm     scripts/check/lint_new.py: clippy on examples/evm
#   tidy    scripts/check/lint_new.py: clang-tidy
# `scripts/setup.sh lint` installs the tools.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1

list() { # REGEX
    python3 -c 'from scripts.check.lint_new import present_files; print(*present_files(), sep="\n")' | grep "$1"
}

rules() { python3 scripts/lint.py && python3 scripts/check/imports.py; }

format() {
    local PATH=$PWD/build/lint-tools/bin:$PATH
    list '\.[ch]$' | xargs -P "$(nproc)" -n 40 clang-format --dry-run -Werror
}

shell() {
    list '\.sh$' | xargs shellcheck --severity=warning
}

workflows() { scripts/linters/actionlint.sh .github/workflows/*.yml; }

[ $# -gt 0 ] || set -- rules format shell workflows python js rust evm tidy
failed=0
for part in "$@"; do
    case $part in
    rules | format | shell | workflows) "$part" ;;
    python | js | rust | evm | tidy) python3 scripts/check/lint_new.py "$part" ;;
    *)
        echo "usage: $0 [rules|format|shell|workflows|python|js|rust|evm|tidy]..." >&2
        exit 2
        ;;
    esac || failed=1
done
exit "$failed"
