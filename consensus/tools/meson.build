# What the listener and the spammer share.
tools_common = static_library('tools_common', 'item.c', 'load.c', 'output.c', 'report.c', 'saved.c', 'signer.c', 'stamp.c',
  include_directories: root, dependencies: [proto_client, common_dep, jansson])
tools_dep = declare_dependency(link_with: tools_common,
  dependencies: [proto_client, proto_verify, common_dep])

dsn_listener = executable('dsn-listener', 'listener.c', include_directories: root, dependencies: tools_dep, install: true)
dsn_spammer = executable('dsn-spammer', 'spammer.c', include_directories: root, dependencies: tools_dep, install: true)
dsn_tool = executable('dsn', 
  'ask.c',
  'bridge_execute.c',
  'dsn.c',
  'dsn_bridge.c',
  'dsn_call.c',
  'dsn_change.c',
  'dsn_committee.c',
  'dsn_doctor.c',
  'dsn_kernel.c',
  'dsn_keys.c',
  'dsn_new_app.c',
  'dsn_proof.c',
  'dsn_propose.c',
  'dsn_receipt.c',
  'dsn_settings.c',
  'dsn_sign.c',
  'dsn_snapshot.c',
  'dsn_status.c',
  'dsn_submit.c',
  'dsn_upgrade.c',
  'dsn_upgrade_status.c', 'announced.c',
  'dsn_verify.c',
  'proof_file.c',
  'proposal.c',
  'machine.c',
  'petition.c',
  'roll_call.c',
  c_args: '-DDSN_VERSION="' + meson.project_version() + '"',
  include_directories: root, dependencies: [tools_dep, consensus_signer_dep, proto_members, observer_archive_dep, rollup_host_dep, libevent, jansson], install: true)
