# The manual's site, which `make docs` builds. Paths start at the repository's root: see scripts/docs/hooks.py.
site_name: DSN
use_directory_urls: false
hooks: [scripts/docs/hooks.py]

theme:
  name: material
  font: false  # the default fonts come from the network
  features: [content.code.copy, navigation.footer, navigation.sections, search.highlight]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default, toggle: {icon: material/weather-night, name: Dark mode}}
    - {media: "(prefers-color-scheme: dark)", scheme: slate, toggle: {icon: material/weather-sunny, name: Light mode}}
extra_css: [assets/site.css]
extra:
  polyfills: [assets/iframe-worker.js, assets/search.js]

plugins:
  - search:
      # A flag is one word, without its leading dashes. scripts/docs/search.js treats a query likewise.
      separator: '(?:[\s,;:!?=\[\](){}<>"''`/|$#@]|&(?:[lg]t|amp|quot);|\.(?!\d))+-*|^-+'
      pipeline: []  # no stop words: `--after` and `get` are names
  - offline

markdown_extensions:
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}  # GitHub's anchors
  - sane_lists
  - pymdownx.highlight
  - pymdownx.superfences:
      custom_fences:
        - {name: mermaid, class: mermaid, format: !!python/name:pymdownx.superfences.fence_code_format }

validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

nav:
  - Home: README.md
  - Start:
      - docs/start.md
      - docs/operate/install.md
  - Evaluate:
      - docs/concepts.md
      - docs/security.md
      - docs/performance.md
      - docs/performance-clients.md
      - docs/performance-stores.md
      - docs/glossary.md
  - Bring an existing kernel:
      - docs/build/wrap.md
      - docs/build/wrap-clients.md
  - Use the EVM:
      - docs/build/evm.md
      - docs/build/evm-fees.md
      - docs/operate/evm.md
      - docs/reference/evm-chain.md
      - docs/reference/evm-gateway.md
  - Write an application:
      - docs/build/rollup.md
      - docs/build/rust.md
      - docs/build/poll.md
      - docs/build/funds.md
      - docs/build/calls.md
      - docs/build/kernel.md
      - docs/build/migration.md
  - Write a client:
      - docs/build/clients.md
      - docs/build/tables.md
      - docs/build/dapp.md
      - docs/build/bridge.md
      - docs/build/verify.md
  - Run a committee:
      - docs/operate/kubernetes.md
      - docs/operate/committee.md
      - docs/operate/node.md
      - docs/operate/access.md
      - docs/operate/namespaces.md
      - docs/operate/bonds.md
      - docs/operate/elections.md
  - Run a rollup:
      - docs/operate/tezos.md
      - docs/operate/governance.md
      - docs/operate/sequencer.md
      - docs/operate/state-copy.md
      - docs/operate/rebuild.md
      - docs/operate/observer.md
      - docs/operate/reveal.md
      - docs/operate/ipfs.md
  - Keep it running:
      - docs/operate/upgrading.md
      - docs/operate/runbook.md
      - docs/operate/lost-committee.md
  - Reference:
      - docs/reference/http.md
      - docs/reference/grpc.md
      - docs/reference/failover.md
      - docs/reference/limiters.md
      - docs/reference/elections.md
      - docs/reference/migration-checks.md
      - docs/reference/wrapping.md
      - docs/reference/local-rollup.md
      - docs/reference/metrics.md
      - docs/reference/command.md
      - docs/reference/dev.md
      - docs/reference/flags.md
      - docs/reference/configuration.md
      - docs/reference/versions.md
      - CHANGELOG.md
  - SDKs and clients:
      - docs/api/c.md
      - docs/api/rust.md
      - docs/api/python.md
      - docs/api/javascript.md
      - docs/api/libdsn.md
  - Specification:
      - docs/spec/formats.md
      - docs/spec/wallets.md
      - docs/spec/network.md
      - docs/spec/batches.md
      - docs/spec/certification.md
      - docs/spec/ordering.md
      - docs/spec/lanes.md
      - docs/spec/recovery.md
      - docs/spec/epochs.md
      - docs/spec/elections.md
      - docs/spec/seats.md
      - docs/spec/verification.md
      - docs/spec/kernel.md
      - docs/spec/upgrades.md
      - docs/spec/governance.md
      - docs/spec/tables.md
      - docs/spec/wrapper-delay.md
      - docs/spec/guest-inbox.md
      - docs/spec/wrapper.md
      - docs/spec/posting.md
      - docs/spec/vectors.md
      - docs/spec/old-formats.md
  - Change DSN:
      - docs/develop/architecture.md
      - docs/develop/testing.md
      - docs/develop/names.md
