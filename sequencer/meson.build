subdir('plan')
subdir('source')
subdir('rollup')
subdir('chain')
subdir('posting')
subdir('outcomes')
subdir('streams')
subdir('rows')
subdir('calls')
subdir('ahead')
subdir('feeder')

# Messages for the inbox, and when to post them: no clock, no socket.
sequencer_pure = static_library('sequencer_pure', sequencer_plan_sources,
  include_directories: root)
sequencer_pure_dep = declare_dependency(link_with: sequencer_pure, include_directories: root,
  dependencies: common_dep)

# What talks: to consensus, to the rollup node, to clients.
sequencer_lib = static_library('sequencer',
  'admission_check.c',
  'api/call_routes.c',
  'api/cursors.c',
  'api/gate.c',
  'api/guest_levels.c',
  'api/guest_status.c',
  'api/http_api.c',
  'api/injections.c',
  'api/json_rpc.c',
  'api/long_ids.c',
  'api/name_lists.c',
  'api/octez_batcher.c',
  'api/octez_forward.c',
  'api/octez_storage.c',
  'api/outcome_routes.c',
  'api/outcome_streams.c',
  'api/requests.c',
  'api/state_read.c',
  'api/state_routes.c',
  'api/table_routes.c',
  'api/transaction_routes.c',
  'api/waits.c',
  'backpressure.c',
  'balance.c',
  'guest_admission.c',
  'guest_inputs.c',
  'halt.c',
  'kernel_flag.c',
  'sequencer.c',
  'scratch.c',
  'settings.c',
  'shares.c',
  'spending.c',
  'status.c',
  'submit.c',
  'submit_queue.c',
  'wakeups.c',
  sequencer_source_sources,
  sequencer_rollup_sources,
  sequencer_chain_sources,
  sequencer_posting_sources,
  sequencer_outcomes_sources,
  sequencer_streams_sources,
  sequencer_rows_sources,
  sequencer_calls_sources,
  sequencer_ahead_sources,
  sequencer_feeder_sources,
  include_directories: root,
  dependencies: [proto_members, common_dep, libevent, jansson, common_db_dep])
sequencer_dep = declare_dependency(link_with: [sequencer_lib, common_key_tables], include_directories: root,
  dependencies: [sequencer_pure_dep, proto_members, rollup_host_dep, libevent, jansson, common_db_dep])

# Only main.c uses the imitations of devnet/.
mock_committee = static_library('mock_committee', mock_committee_sources, include_directories: root,
  dependencies: sequencer_dep)
mock_committee_dep = declare_dependency(link_with: mock_committee, dependencies: sequencer_dep)
mocks = static_library('mocks', mocks_sources, include_directories: root,
  dependencies: [mock_committee_dep, rollup_node_dep])
mocks_dep = declare_dependency(link_with: mocks, dependencies: [mock_committee_dep, rollup_node_dep])
dsn_sequencer = executable('dsn-sequencer', commit_source, 'main.c', include_directories: root,
  dependencies: [mocks_dep, sequencer_dep], install: true)
dsn_feeder = executable('dsn-feeder', commit_source, feeder_main, include_directories: root,
  dependencies: sequencer_dep, install: true)
