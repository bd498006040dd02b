# Messages for the inbox, and when to post them: no clock, no socket.
sequencer_pure = static_library('sequencer_pure', 'da_batch.c', 'da_bundle.c', 'da_plan.c', 'da_poster.c', 'da_window.c',
  'dal_poster.c', 'dal_slot.c', 'slots.c',
  include_directories: root)
sequencer_pure_dep = declare_dependency(link_with: sequencer_pure, include_directories: root,
  dependencies: common_dep)

# What talks: to consensus, to the rollup node, to clients.
sequencer_lib = static_library('sequencer',
  'admission.c',
  'balance.c',
  'consensus_client.c',
  'feeder.c',
  'http_api.c',
  'json_rpc.c',
  'mock_consensus.c',
  'mock_kernel.c',
  'mock_record.c',
  'optimistic.c',
  'page_index.c',
  'rollup_answer.c',
  'rollup_client.c',
  'rollup_copy.c',
  'rollup_heads.c',
  'rollup_log.c',
  'rollup_monitor.c',
  'rollup_state.c',
  'sequencer.c',
  'ahead.c',
  'ahead_start.c',
  'json_items.c',
  'resume.c',
  'state_saver.c',
  'state_store.c',
  'post.c',
  'publish.c',
  'status.c',
  'ways.c',
  'settings.c',
  'subdag_preblock.c',
  include_directories: root,
  dependencies: [proto_members, common_dep, libevent, jansson, rocksdb])
sequencer_dep = declare_dependency(link_with: sequencer_lib, include_directories: root,
  dependencies: [sequencer_pure_dep, proto_members, rollup_node_dep, libevent, jansson, rocksdb])
dsn_sequencer = executable('dsn-sequencer', commit_source, 'main.c', include_directories: root,
  dependencies: sequencer_dep, install: true)
dsn_feeder = executable('dsn-feeder', commit_source, 'feeder_main.c', include_directories: root,
  dependencies: sequencer_dep, install: true)
