name: test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: true

jobs:
  debian:
    uses: ./.github/workflows/on-debian.yml
    with:
      command: .ci/run

  conda-forge:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # tests read files of earlier releases
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0 # for Chromium's sandbox
      - run: make demo test test-ci
        env:
          DSN_TOOLS: conda
          WERROR: "1"
