# Runs one command in a clone on Debian, for the other workflows.
name: on Debian

on:
  workflow_call:
    inputs:
      command:
        type: string
        required: true

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    container:
      image: debian:12
      options: --privileged --init # tests make network namespaces and mount small disks
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates git make
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the nightly tests build earlier releases
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2 # for helm and a recent Rust
        with:
          init-shell: none
      - run: eval "$COMMAND"
        env:
          COMMAND: ${{ inputs.command }}
          WERROR: "1"
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: logs of ${{ job.container.id }}
          path: |
            build/*/test-logs
            build/*/cluster-logs/**/*.log
