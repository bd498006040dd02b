# TLS links between the members.
consensus_mesh = static_library('consensus_mesh',
  'accept.c',
  'close.c',
  'connection.c',
  'frame.c',
  'gate.c',
  'hello.c',
  'lookup.c',
  'mesh.c',
  'path.c',
  'queue.c',
  'slot.c',
  'stream.c',
  'tls.c',
  'transfer.c',
  include_directories: root, dependencies: [openssl, libevent, threads])
consensus_mesh_dep = declare_dependency(link_with: consensus_mesh, include_directories: root,
  dependencies: [consensus_core_dep, common_dep, openssl, libevent])
