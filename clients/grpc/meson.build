# A client of the nodes' gRPC services: the tools, the sequencer.
proto_client_lib = static_library('proto_client',
  'call.c',
  'client.c',
  'export.c',
  'follower.c',
  'peers.c',
  'receipt_check.c',
  'recover.c',
  'retry.c',
  'roster.c',
  'stream.c',
  'submit.c',
  'subscribe.c',
  include_directories: root, dependencies: grpc)
proto_client = declare_dependency(link_with: proto_client_lib, include_directories: root,
  dependencies: [proto_queue, proto_verify, proto_wire, common_election_dep, threads])

subdir('members')
