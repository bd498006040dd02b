# Batches, between clients, the disk, peers and the core.
consensus_worker_needs = [consensus_api_dep, consensus_mesh_dep, consensus_store_dep, common_dep, libevent]
consensus_worker = static_library('consensus_worker',
  'frame.c',
  'repairs.c',
  'tickets.c',
  'wanted.c',
  'worker.c',
  include_directories: root, dependencies: consensus_worker_needs)
consensus_worker_dep = declare_dependency(link_with: consensus_worker, include_directories: root,
  dependencies: consensus_worker_needs)
