# The deterministic node behind one function (core.h). Whoever links it also links a crypto (libsodium, or the
# simulator's) and a check_failed.
consensus_core_sources = files(
  'action_list.c',
  'attestor.c',
  'batch_fetch.c',
  'batch_table.c',
  'beat.c',
  'certifier.c',
  'checkpoint.c',
  'checkpointer.c',
  'core.c',
  'digest_map.c',
  'pending.c',
  'proposer.c',
  'records.c',
  'synchronizer.c',
  'trace.c',
  'voter.c',
  'wire.c')
consensus_core_step_sources = files(
  'step/actions.c',
  'step/batches.c',
  'step/certificates.c',
  'step/checkpoints.c',
  'step/epoch.c',
  'step/headers.c',
  'step/lists.c',
  'step/ordering.c',
  'step/peer_checks.c',
  'step/proofs.c',
  'step/propose.c',
  'step/recovery.c',
  'step/rejoin.c',
  'step/restore.c',
  'step/rounds.c',
  'step/signed.c',
  'step/signing.c',
  'step/sync.c',
  'step/votes.c')
consensus_core = static_library('consensus_core', consensus_core_sources, consensus_core_step_sources,
  include_directories: root)
consensus_core_dep = declare_dependency(link_with: consensus_core, include_directories: root,
  dependencies: consensus_order_dep)
