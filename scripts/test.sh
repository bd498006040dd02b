#!/usr/bin/env bash
# `make test` without the installation of packages. --help lists the options.
exec python3 "$(dirname "$0")/../tests/runner/run_tests.py" "$@"
