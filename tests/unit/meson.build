# Unit tests: one program per module, FOLDER/test_<module>.c, in the folder of what it tests.
#
#   folder: [tests, what they link, seconds that one may take]
unit_tests = {
  'common': [['buffer', 'congestion', 'file', 'json_parse', 'latency', 'lineage', 'log', 'mailbox', 'quota', 'rope', 'stats', 'supervisor'], [common_dep, verify_world_dep], 30],
  'common/format': [['batch', 'bytes', 'codec', 'committee', 'envelope', 'page'], common_dep, 30],
  'common/rollup': [['pressure', 'rollup_read'], [common_dep, verify_world_dep], 30],
  'common/tezos': [['tezos_constants', 'tezos_outlook'], common_dep, 30],
  'common/wallet': [['token', 'wallet'], common_dep, 30],
  'common/crypto': [['crypto', 'hash_pages'], common_dep, 120],
  'common/key_tables': [['key_tables'], [declare_dependency(link_with: common_key_tables), common_dep], 120],
  'common/config': [['address', 'config', 'directory_label', 'key_file', 'layers', 'pasted', 'value'], common_dep, 30],
  'common/membership': [['loop_load', 'member_access', 'motion'], common_dep, 30],
  'common/access': [['access_files', 'rate_limit', 'replay_window'], [common_dep, pki_dep], 30],
  'common/http': [['http_access', 'http_client', 'http_crowd', 'http_server', 'sse', 'waiters'], [common_dep, pki_dep], 60],
  'proto': [['certified', 'epochs', 'long_runs', 'proof', 'receipt', 'subdag', 'verify'], [proto_verify, proto_messages, verify_world_dep], 180],
  'proto/submission': [['resends'], proto_submission, 30],
  'proto/json': [['evidence_json'], [proto_json], 30],
  'clients/grpc': [['retry', 'roster'], [proto_client, verify_world_dep], 60],
  'clients/grpc/members': [['members'], [proto_members, consensus_api_dep, verify_world_dep], 120],
  'consensus/order': [['commit_rule', 'dag', 'executed', 'orderer', 'ordering_record', 'preblock_cutter', 'reports',
    'schedule'], dag_testing_dep, 120],
  'consensus/core': [['accounts', 'batch_table', 'batch_table_lossy', 'batch_table_owed', 'certifier', 'checkpoint', 'core_genesis', 'core_hostile', 'core_proofs', 'pending',
    'prefetch', 'proposer'], core_world_dep, 120],
  'consensus/pacing': [['allowance', 'batch_maker', 'pacing', 'throttle'], [consensus_pacing_dep, common_dep], 30],
  'consensus/migration': [['migration'], consensus_migration_dep, 60],
  'consensus/mesh': [['mesh', 'mesh_hello', 'mesh_hostile', 'mesh_path', 'mesh_queue', 'mesh_short_refs', 'mesh_stream'],
    mesh_world_dep, 90],
  'consensus/store': [['batch_import', 'batch_index', 'batch_log', 'batch_move', 'batch_recover', 'disk_faults', 'lost',
    'storage', 'store', 'store_reclaim', 'store_tail', 'store_unreadable'],
    [storage_world_dep, proto_messages], 240],
  'consensus/api': [['api', 'api_accept', 'api_access', 'api_backpressure', 'api_compressed', 'api_export', 'api_health',
    'api_namespaces', 'intake', 'intake_namespaces', 'window'], api_world_dep, 120],
  'consensus/signer': [['guard'], [consensus_signer_dep, proto_bond, declare_dependency(link_args: '-Wl,--wrap=fdatasync')], 120],
  'consensus/worker': [['repairs', 'tickets', 'wanted'], consensus_worker_dep, 30],
  'consensus/node': [['ledger', 'own_batches', 'readiness', 'seen_settings', 'space'], consensus_node_dep, 30],
  'cli': [['connect'], [tools_dep, jansson], 30],
  'observer/archive': [['archive'], [observer_archive_dep, verify_world_dep], 120],
  'sequencer': [['guest_admission', 'injections', 'scratch', 'sequencer_status', 'submissions'], sequencer_dep, 60],
  'sequencer/ahead': [['outcome_reports'], sequencer_dep, 30],
  'sequencer/calls': [['in_flight', 'overload', 'wakeup_plan'], sequencer_dep, 30],
  'sequencer/feeder': [['feeder'], sequencer_dep, 30],
  'sequencer/outcomes': [['outcome_filters', 'outcome_history', 'outcome_json', 'outcome_merge', 'timer_outcomes'],
    sequencer_dep, 120],
  'sequencer/rollup': [['rollup_copy', 'rollup_state'], [sequencer_dep, kernel_rig_dep], 120],
  'sequencer/streams': [['audience'], sequencer_dep, 30],
  'sequencer/plan': [['da_batch', 'da_poster', 'dal_poster', 'dal_slot', 'slots'],
    [poster_world_dep, kernel_rig_dep, rollup_node_dep], 120],
}
# Under sanitizers the first injects only a tenth of its faults, and the others spend their time in RocksDB's allocations.
unit_plain = ['disk_faults', 'store', 'store_tail']
foreach folder, tests : unit_tests
  foreach name : tests[0]
    test(name,
      executable('test_' + name, folder / 'test_' + name + '.c',
        include_directories: root, dependencies: [tests[1], cmocka]),
      suite: name in unit_plain ? ['unit', 'quick'] : ['unit', 'quick', 'sanitize'], timeout: tests[2])
  endforeach
endforeach

# Whole clusters of up to 13 nodes: what they agree on is tested here, not libsodium.
foreach name : ['core', 'core_work', 'core_owed']
  test(name,
    executable('test_' + name, 'consensus/core/test_' + name + '.c', crypto_fast_source,
      include_directories: root, dependencies: [core_world_dep, cmocka]),
    suite: ['unit', 'quick', 'sanitize'], timeout: 120)
endforeach

foreach name : ['optimistic', 'replay', 'state_store']
  test(name,
    executable('test_' + name, 'sequencer/ahead/test_' + name + '.c',
      include_directories: root, dependencies: [sequencer_dep, kernel_rig_dep, cmocka]),
    args: name == 'state_store' ? files('../golden/state_store_v1.records', '../golden/state_store_v1_large.records',
      '../golden/state_store_v2.records') : [],
    suite: ['unit', 'quick', 'sanitize'], timeout: 120)
endforeach

test('shares',
  executable('test_shares', 'sequencer/test_shares.c',
    c_args: '-DGOLDEN="' + meson.project_source_root() / 'tests/golden' + '"',
    include_directories: root, dependencies: [sequencer_dep, cmocka]),
  suite: ['unit', 'quick', 'sanitize'], timeout: 60)

test('admission',
  executable('test_admission', 'sequencer/test_admission.c', '../kernel/calls_rig.c', '../kernel/bridge_model.c',
    c_args: kernel_calls_args, link_depends: kernel_calls_library, link_args: '-Wl,--wrap=http_client_number',
    include_directories: root, dependencies: [sequencer_dep, kernel_rig_dep, cmocka]),
  suite: ['unit', 'quick', 'sanitize'], timeout: 300)

test('sequencer_early',
  executable('test_early', 'sequencer/ahead/test_early.c', '../kernel/calls_rig.c', '../kernel/bridge_model.c',
    c_args: kernel_calls_args, link_depends: kernel_calls_library,
    include_directories: root, dependencies: [sequencer_dep, kernel_rig_dep, cmocka]),
  suite: ['unit', 'quick', 'sanitize'], timeout: 300)

test('sequencer_runner',
  executable('test_runner', 'sequencer/ahead/test_runner.c', link_depends: wrapped_guest,
    c_args: '-DGUEST="' + wrapped_guest.full_path() + '"',
    include_directories: root, dependencies: [sequencer_dep, cmocka]),
  suite: ['unit', 'quick', 'sanitize'], timeout: 120)

test('ipfs_roots',
  executable('test_ipfs_roots', 'observer/ipfs/test_ipfs_roots.c', link_with: observer_ipfs,
    c_args: '-DGOLDEN="' + meson.project_source_root() / 'tests/golden' + '"',
    include_directories: root, dependencies: [common_dep, libevent, jansson, cmocka]),
  suite: ['unit', 'quick', 'sanitize'], timeout: 120)

test('call_tracker',
  executable('test_call_tracker', 'sequencer/calls/test_call_tracker.c',
    include_directories: root, dependencies: [sequencer_dep, cmocka]),
  args: files('../golden/spent_log_v1.records'), suite: ['unit', 'quick', 'sanitize'], timeout: 120)

test('cursor_name',
  executable('test_cursor_name', 'sequencer/outcomes/test_cursor_name.c',
    include_directories: root, dependencies: [sequencer_dep, cmocka]),
  args: files('../golden/cursors_v2.txt'), suite: ['unit', 'quick', 'sanitize'])

test('row_fields',
  executable('test_row_fields', 'sequencer/rows/test_row_fields.c',
    include_directories: root, dependencies: [sequencer_dep, cmocka]),
  args: files('../golden/table_rows_v1.json'), suite: ['unit', 'quick', 'sanitize'])

test('row_cursor',
  executable('test_row_cursor', 'sequencer/rows/test_row_cursor.c',
    include_directories: root, dependencies: [sequencer_dep, cmocka]),
  args: files('../golden/table_cursors_v2.txt'), suite: ['unit', 'quick', 'sanitize'])

test('outcome_format',
  executable('test_outcome_format', 'sequencer/outcomes/test_outcome_format.c',
    include_directories: root, dependencies: [sequencer_dep, cmocka]),
  args: files('../golden/outcome_store_v1.records', '../golden/outcome_store_v2.records',
    '../golden/outcome_store_v3.records', '../golden/outcome_canonical_v1.bin'),
  suite: ['unit', 'quick', 'sanitize'], timeout: 120)

foreach name, folder : {'catalog': 'consensus/history', 'fetch': 'consensus/history', 'namespace_records': 'consensus/core',
    'committee_file': 'common/membership', 'network_id': 'common/membership'}
  test(name,
    executable('test_' + name, folder / 'test_' + name + '.c',
      c_args: '-DGOLDEN="' + meson.project_source_root() / 'tests/golden' + '"',
      include_directories: root, dependencies: [consensus_history_dep, verify_world_dep, cmocka]),
    suite: ['unit', 'quick', 'sanitize'], timeout: 120)
endforeach

test('fault_history',
  executable('test_fault_history', 'consensus/order/test_fault_history.c',
    c_args: '-DGOLDEN="' + meson.project_source_root() / 'tests/golden' + '"',
    dependencies: [dag_testing_dep, common_dep, cmocka]),
  suite: ['unit', 'quick', 'sanitize'], timeout: 120)

foreach name : ['ballot', 'entry', 'hearing', 'l1_reading', 'lapses', 'line', 'proposal', 'seat_quota', 'tally', 'terms']
  test('election_' + name,
    executable('test_election_' + name, 'common/election/test_' + name + '.c', 'common/election/sample.c',
      c_args: '-DGOLDEN="' + meson.project_source_root() / 'tests/golden' + '"',
      dependencies: [common_election_dep, cmocka]),
    suite: ['unit', 'quick', 'sanitize'], timeout: 120)
endforeach

test('history',
  executable('test_history', 'consensus/store/test_history.c',
    c_args: '-DGOLDEN="' + meson.project_source_root() / 'tests/golden' + '"',
    include_directories: root, dependencies: [storage_world_dep, proto_messages, cmocka]),
  suite: ['unit', 'quick', 'sanitize'], timeout: 240)

test('aside',
  executable('test_aside', 'consensus/store/test_aside.c', link_args: '-Wl,--wrap=rename',
    include_directories: root, dependencies: [storage_world_dep, cmocka]),
  suite: ['unit', 'quick'], timeout: 240)

test('db_format',
  executable('test_db_format', 'common/db/test_db_format.c',
    c_args: '-DGOLDEN="' + meson.project_source_root() / 'tests/golden' + '"',
    link_args: '-Wl,--wrap=rocksdb_writebatch_delete_range_cf',
    include_directories: root, dependencies: [storage_world_dep, observer_archive_dep, sequencer_dep, cmocka]),
  suite: ['unit', 'quick', 'sanitize'], timeout: 120)

store_age = executable('test_store_age', 'common/db/test_store_age.c', include_directories: root,
  dependencies: [storage_world_dep, observer_archive_dep, sequencer_dep, rollup_node_dep, cmocka])
test('store_age', store_age, args: '30', suite: ['unit', 'ci'], timeout: 300)
test('store_age_year', store_age, args: '365', suite: ['unit', 'full'], timeout: 1800)

test('db_gate',
  executable('test_db_gate', 'common/db/test_db_gate.c', include_directories: root,
    dependencies: [storage_world_dep, common_db_dep, cmocka]),
  suite: ['unit', 'quick', 'sanitize'])

test('short_refs',
  executable('test_short_refs', 'consensus/core/test_short_refs.c', dependencies: [consensus_core_dep, common_dep, cmocka]),
  args: files('../golden/short_refs_v1.bin'), suite: ['unit', 'quick', 'sanitize'])

foreach name : ['namespace_formats', 'namespace_readers']
  test(name,
    executable('test_' + name, 'proto/test_' + name + '.c', dependencies: [proto_verify, verify_world_dep, cmocka]),
    args: files('../golden/namespace_v1.bin'), suite: ['unit', 'quick', 'sanitize'], timeout: 120)
endforeach

test('epoch_files',
  executable('test_epoch_files', 'consensus/node/test_epoch_files.c',
    c_args: '-DGOLDEN="' + meson.project_source_root() / 'tests/golden' + '"',
    include_directories: root, dependencies: [consensus_node_dep, cmocka]),
  suite: ['unit', 'quick', 'sanitize'])

test('submitter',
  executable('test_submitter', 'clients/grpc/members/test_submitter.c',
    link_args: '-Wl,--wrap=client_make_call,--wrap=clock_now_us,--wrap=client_stream_open,--wrap=nearest_take',
    include_directories: root, dependencies: [proto_members, api_world_dep, verify_world_dep, cmocka]),
  suite: ['unit', 'quick', 'sanitize'], timeout: 120)

test('retry_elected',
  executable('test_retry_elected', 'clients/grpc/test_retry_elected.c', link_args: '-Wl,--wrap=clock_now_us',
    include_directories: root, dependencies: [proto_client, verify_world_dep, cmocka]),
  suite: ['unit', 'quick', 'sanitize'], timeout: 120)

test('lying_members',
  executable('test_lying_members', 'clients/grpc/test_lying_members.c', 'clients/grpc/lying_members.c', libdsn_sources,
    link_args: '-Wl,--wrap=client_make_call,--wrap=clock_now_us',
    include_directories: root, dependencies: [proto_members, consensus_api_dep, verify_world_dep, cmocka]),
  suite: ['unit', 'quick', 'sanitize'], timeout: 240)

test('system_roots',
  executable('test_system_roots', 'common/access/test_system_roots.c',
    link_args: '-Wl,--wrap=X509_STORE_load_file,--wrap=X509_STORE_load_path',
    include_directories: root, dependencies: [api_world_dep, common_dep, cmocka]),
  suite: ['unit', 'quick', 'sanitize'], timeout: 120)

test('signing',
  executable('test_signing', 'consensus/node/test_signing.c', link_args: '-Wl,--wrap=api_set_signer,--wrap=carry_on',
    include_directories: root, dependencies: [consensus_node_dep, cmocka]),
  suite: ['unit', 'quick', 'sanitize'])

transfer_stand_ins = ['clock_now_us', 'core_chain', 'hold_first_reported', 'hold_last_free', 'lineage_end_of', 'lineage_first',
  'lineage_newest', 'mesh_is_up', 'mesh_send', 'migrator_is_waiting', 'migrator_target', 'past_view', 'run_item_header',
  'stores_held', 'stores_read']
test('transfer',
  executable('test_transfer', 'consensus/node/test_transfer.c', link_args: '-Wl,--wrap=' + ',--wrap='.join(transfer_stand_ins),
    include_directories: root, dependencies: [consensus_node_dep, cmocka]),
  suite: ['unit', 'quick', 'sanitize'])

test('posting',
  executable('test_posting', 'sequencer/plan/test_posting.c', 'sequencer/plan/posting_world.c',
    c_args: '-DGOLDEN="' + meson.project_source_root() / 'tests/golden' + '"',
    include_directories: root, dependencies: [sequencer_pure_dep, rollup_node_dep, cmocka]),
  suite: ['unit', 'quick'], timeout: 300)

test('follower',
  executable('test_follower', 'clients/grpc/test_follower.c', '../../clients/grpc/follower.c',
    link_args: '-Wl,--wrap=clock_wall_ms',
    include_directories: root, dependencies: [verify_world_dep, cmocka]),
  suite: ['unit', 'quick', 'sanitize'])

dag_property = executable('test_dag_property', 'consensus/order/test_dag_property.c', dependencies: dag_testing_dep)
test('dag_property', dag_property, suite: ['sim', 'quick'], timeout: 120)

# Two threads and a mailbox, with a race if asked: `make tsan` must see it.
executable('race', 'common/race.c', include_directories: root, dependencies: [common_dep, threads])

test('resolve', executable('test_resolve', 'common/config/test_resolve.c', '../../cli/committee/machine.c',
  dependencies: [common_dep, cmocka]), suite: ['unit', 'quick', 'sanitize'], timeout: 60)

test('lane_advice', executable('test_lane_advice', 'cli/test_lane_advice.c', '../../cli/committee/lane_advice.c',
  dependencies: [common_dep, cmocka]), suite: ['unit', 'quick', 'sanitize'], timeout: 60)

test('link_check', executable('test_link_check', 'cli/test_link_check.c', '../../cli/committee/link_check.c',
  dependencies: [common_dep, cmocka]), suite: ['unit', 'quick', 'sanitize'], timeout: 60)

test('marks',
  executable('test_marks', 'sequencer/ahead/test_marks.c', include_directories: root, dependencies: [sequencer_dep, cmocka]),
  args: files('../golden/results_v4.bin'), suite: ['unit', 'quick', 'sanitize'], timeout: 120)
