# Pre-blocks outside the epochs that run: closed stores, and what is fetched from peers.
consensus_history_needs = [consensus_store_dep, proto_verify, common_dep, libevent]
consensus_history = static_library('consensus_history',
  'catalog.c',
  'closed_store.c',
  'fetch.c',
  'past.c',
  'ranges.c',
  'run.c',
  'run_file.c',
  'supply.c',
  include_directories: root, dependencies: consensus_history_needs)
consensus_history_dep = declare_dependency(link_with: consensus_history, include_directories: root,
  dependencies: consensus_history_needs)
