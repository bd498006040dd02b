# From the DAG to pre-blocks: pure functions of certificates.
consensus_order_sources = files(
  'closing.c',
  'commit_rule.c',
  'dag.c',
  'dag_evidence.c',
  'dag_walk.c',
  'executed.c',
  'fault_history.c',
  'orderer.c',
  'ordering_record.c',
  'preblock_cutter.c',
  'reports.c',
  'schedule.c')
consensus_order = static_library('consensus_order', consensus_order_sources, include_directories: root)
consensus_order_dep = declare_dependency(link_with: consensus_order, include_directories: root,
  dependencies: common_format_dep)
