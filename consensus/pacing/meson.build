# When a member seals, writes and sends (pacing.h). The node and the simulator both run it.
consensus_pacing = static_library('consensus_pacing', 'allowance.c', 'batch_maker.c', 'batches.c', 'interval.c', 'outbox.c', 'pacing.c', 'seal_order.c',
  'throttle.c', include_directories: root)
consensus_pacing_dep = declare_dependency(link_with: consensus_pacing, include_directories: root,
  dependencies: common_format_dep)
