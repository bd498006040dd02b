# Attaches the archive to a draft release, which a maintainer then publishes.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: write

jobs:
  archive:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # tests build the kernels of earlier releases
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Test the build with conda-forge's tools
        run: DSN_TOOLS=conda make test
      - name: Pack that build
        run: DIST_BUILD=build/release make dist
      - name: Check that the tag names the archive's version
        run: test -f "build/dist/dsn-${GITHUB_REF_NAME#v}-linux-x86_64.tar.gz"
      - name: Run the archive with nothing but glibc 2.28
        run: sudo env "PATH=$PATH" tests/packaging/any_linux.py --build build/release --archive build/dist/*.tar.gz archive
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "See CHANGELOG.md." build/dist/*.tar.gz*
        env:
          GH_TOKEN: ${{ github.token }}
