# dsn-signer, and how it is asked (signer.h).
consensus_signer_needs = [consensus_core_dep, proto_verify, common_dep, libevent, threads]
consensus_signer = static_library('consensus_signer', 'bonded.c', 'call.c', 'guard.c', 'line.c', 'receipts.c', 'request.c', 'session.c',
  include_directories: root, dependencies: consensus_signer_needs)
consensus_signer_dep = declare_dependency(link_with: consensus_signer, include_directories: root,
  dependencies: consensus_signer_needs)
dsn_signer = executable('dsn-signer', commit_source, 'main.c', dependencies: consensus_signer_dep, install: true)
