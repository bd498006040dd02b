# Messages for the inbox, and when to post them: no clock, no socket.
sequencer_pure = static_library('sequencer_pure', 'plan/da_batch.c', 'plan/da_bundle.c', 'plan/da_plan.c', 'plan/da_poster.c', 'plan/da_window.c',
  'plan/dal_poster.c', 'plan/dal_slot.c', 'plan/slots.c',
  include_directories: root)
sequencer_pure_dep = declare_dependency(link_with: sequencer_pure, include_directories: root,
  dependencies: common_dep)

# What talks: to consensus, to the rollup node, to clients.
sequencer_lib = static_library('sequencer',
  'admission.c',
  'balance.c',
  'source/consensus_client.c',
  'feeder/feeder.c',
  'api/http_api.c',
  'api/json_rpc.c',
  'source/mock_consensus.c',
  'mock_kernel.c',
  'source/mock_record.c',
  'ahead/optimistic.c',
  'feeder/page_index.c',
  'rollup/client.c',
  'rollup/copy.c',
  'rollup/heads.c',
  'rollup/log.c',
  'rollup/monitor.c',
  'rollup/state.c',
  'sequencer.c',
  'ahead/ahead.c',
  'ahead/start.c',
  'rollup/json_items.c',
  'ahead/resume.c',
  'ahead/state_saver.c',
  'ahead/state_store.c',
  'posting/post.c',
  'posting/publish.c',
  'status.c',
  'posting/ways.c',
  'settings.c',
  'source/subdag_preblock.c',
  include_directories: root,
  dependencies: [proto_members, common_dep, libevent, jansson, rocksdb])
sequencer_dep = declare_dependency(link_with: sequencer_lib, include_directories: root,
  dependencies: [sequencer_pure_dep, proto_members, rollup_node_dep, libevent, jansson, rocksdb])
dsn_sequencer = executable('dsn-sequencer', commit_source, 'main.c', include_directories: root,
  dependencies: sequencer_dep, install: true)
dsn_feeder = executable('dsn-feeder', commit_source, 'feeder/main.c', include_directories: root,
  dependencies: sequencer_dep, install: true)
