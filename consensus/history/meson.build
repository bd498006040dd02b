# Stored pre-blocks and certificates: serves them, keeps those of past epochs, and fetches missing ones.
consensus_history_needs = [consensus_core_dep, consensus_api_dep, consensus_mesh_dep, consensus_store_dep, proto_verify, common_dep, libevent]
consensus_history = static_library('consensus_history',
  'catalog.c',
  'closed_store.c',
  'exports.c',
  'fetch.c',
  'past.c',
  'ranges.c',
  'run.c',
  'run_file.c',
  'serve.c',
  'supply.c',
  include_directories: root, dependencies: consensus_history_needs)
consensus_history_dep = declare_dependency(link_with: consensus_history, include_directories: root,
  dependencies: consensus_history_needs)
