name: nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  long:
    strategy:
      fail-fast: false
      matrix:
        target: [test-full, tsan, under-fire, power-loss, system-mutations, soak, fuzz]
        include:
          - target: test-evm ARGS="upgraded upgraded_de3e412f upgraded_8e774df4"
    uses: ./.github/workflows/on-debian.yml
    with:
      command: make ${{ matrix.target }}
