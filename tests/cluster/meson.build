# Real processes on loopback: clusters with free ports and a directory of their own.
cluster_replay = executable('replay', 'programs/replay.c', include_directories: root,
  dependencies: [consensus_api_dep, common_dep])
cluster_submit = executable('cluster_submit', 'programs/submit.c',
  include_directories: root, dependencies: [proto_client, common_dep])
newer_schema = executable('newer_schema', 'programs/newer_schema.c',
  include_directories: root, dependencies: [common_dep, rocksdb])

liar = executable('liar', 'programs/liar.c', 'programs/forge.c', include_directories: root, dependencies: [consensus_api_dep, proto_client])
withhold = executable('withhold', 'programs/withhold.c', include_directories: root, dependencies: [sequencer_dep])
greedy_node = executable('greedy_node', commit_source, '../../consensus/node/main.c', 'programs/greedy_node.c', include_directories: root,
  dependencies: consensus_node_dep, link_args: '-Wl,--wrap=quota_judge,--wrap=accounts_may_propose,--wrap=tickets_accepted')
false_attester = executable('false_attester', commit_source, '../../consensus/node/main.c', 'programs/false_attester.c',
  include_directories: root, dependencies: consensus_node_dep, link_args: '-Wl,--wrap=wire_write_attestation')
drop_certificates = executable('drop_certificates', 'programs/drop_certificates.c',
  include_directories: root, dependencies: [consensus_store_dep, common_dep])

alarms_kernel = custom_target(output: 'alarms.wasm', depends: libsodium_source,
  env: {'APPLICATION': meson.current_source_dir() / 'programs/alarms.c'},
  depend_files: [kernel_sources, kernel_headers, common_format_sources, files('programs/alarms.c')],
  command: [build_kernel, '@OUTPUT@', libsodium_directory])

cluster_relay = executable('relay', '../bench/relay.c')

slow_disk = shared_library('slow_disk', 'programs/slow_disk.c',
  include_directories: root, dependencies: [common_dep, meson.get_compiler('c').find_library('dl', required: false)])
held_compiler = shared_library('held_compiler', 'programs/held_compiler.c', override_options: ['b_sanitize=none'],
  include_directories: root, dependencies: meson.get_compiler('c').find_library('dl', required: false))
wrong_clock = shared_library('wrong_clock', 'programs/wrong_clock.c', override_options: ['b_sanitize=none'],
  include_directories: root, dependencies: meson.get_compiler('c').find_library('dl', required: false))
bad_machine = shared_library('bad_machine', 'programs/bad_machine.c',
  include_directories: root, dependencies: [common_dep, meson.get_compiler('c').find_library('dl', required: false)])

volatile_disk = shared_library('volatile_disk', 'programs/volatile_disk.c', override_options: ['b_sanitize=none'],
  include_directories: root,
  dependencies: [common_dep, threads, meson.get_compiler('c').find_library('dl', required: false)])

# Deadlines grow with what a sanitizer costs.
cluster_slow = get_option('b_sanitize') == 'none' ? '1' : '3'
cluster_programs = [dsn_node, dsn_signer, dsn_listener, dsn_spammer, dsn_tool, dsn_rollup, dsn_sequencer, dsn_feeder,
  dsn_observer, kernel_wasm, kernel_bank, make_certificate, cluster_replay, cluster_submit, newer_schema, liar, withhold,
  drop_certificates, slow_disk, held_compiler, volatile_disk]

# name: [script and arguments, labels, seconds that it may take, what it needs beyond cluster_programs]
#
# docs/develop/testing.md defines the labels. With `release`, not even `make test-full` runs a test under sanitizers.
cluster_tests = {
  'cluster_bonds_fork': ['bonds/fork.py', 'ci', 400],
  'cluster_bonds_honest': ['bonds/honest.py', 'full release', 800],
  'cluster_bonds_rules': ['bonds/rules.py', 'full release', 800],
  'cluster_bonds_signatures': ['bonds/signatures.py', 'full release', 800],

  'cluster_seats_commands': ['seats/commands.py', 'full release', 800],
  'cluster_seats_contract': ['seats/contract.py', 'ci release', 800],
  'cluster_seats_for_sale': ['seats/for_sale.py', 'ci', 400, [wrapped_guest, kernel_token_library]],
  'cluster_seats_journal': ['seats/journal.py', 'ci', 400],
  'cluster_seats_position': ['seats/position.py', 'full waits', 900],
  'cluster_seats_stale': ['seats/stale.py', 'full release', 800],
  'cluster_seats_guide': ['seats/guide.py', 'full release', 800],

  'cluster_organisations': ['organisations/guide.py', 'ci release', 1200, wallets_built['payments']],
  'cluster_organisations_flood': ['organisations/guide.py --flood-seconds 300', 'full release', 2400,
    wallets_built['payments']],

  'cluster_faults': ['chaos/faults.py', 'full', 800],
  'cluster_distant_links': ['node/distant_links.py', 'ci release', 400, cluster_relay],
  'cluster_netns': ['chaos/netns.py --short', 'full release', 800],
  'cluster_power': ['chaos/power.py', 'ci release', 800],
  'cluster_power_handovers': ['chaos/power_handovers.py', 'ci release', 800],
  'cluster_power_steps': ['chaos/power_steps.py', 'ci release', 400],

  'election_entries': ['elections/entries.py', 'ci', 800],
  'election_false_status': ['elections/false_status.py', 'ci waits', 400],
  'election_founders': ['elections/founders.py', 'full waits', 900],
  'election_founders_de3e412f': ['elections/founders.py --release de3e412f', 'full release', 3600],
  'election_refusals': ['elections/refusals.py', 'ci', 800, libdsn_probe],
  'election_seats': ['elections/seats.py', 'full', 2400, libdsn_probe],
  'election_work': ['elections/work.py', 'ci release waits', 800],
  'election_work_full': ['elections/work.py --all', 'full', 1600, false_attester],
  'election_followers_8e774df4': ['elections/seats.py --release 8e774df4', 'full release', 3600],

  'cluster_absence': ['epochs/absence.py', 'full', 400],
  'cluster_decided_motion': ['epochs/decided_motion.py', 'ci release waits', 400],
  'cluster_epochs': ['epochs/epochs.py', 'full release', 800],
  'cluster_followers': ['epochs/followers.py', 'full', 400, libdsn_probe],
  'cluster_copies': ['epochs/copies.py', 'ci', 400],
  'cluster_gaps': ['epochs/gaps.py', 'ci release waits', 1200, libdsn_probe],
  'cluster_handovers': ['epochs/handovers.py', 'ci', 800],
  'cluster_history': ['epochs/history.py', 'full', 800],
  'cluster_lanes': ['epochs/lanes.py', 'ci', 800],
  'cluster_large_headers': ['epochs/large_headers.py', 'full release', 800],
  'cluster_long_chain': ['epochs/long_chain.py', 'full release', 1200, libdsn_probe],
  'cluster_moves': ['epochs/moves.py', 'ci', 400],
  'cluster_operations': ['epochs/operations.py', 'full release', 800],
  'cluster_receipts': ['epochs/receipts.py', 'ci', 400],
  'cluster_retired_proofs': ['epochs/retired_proofs.py', 'full release', 400, libdsn_probe],
  'cluster_seat_tokens': ['epochs/seat_tokens.py', 'ci', 400],
  'cluster_versions': ['epochs/versions.py', 'ci release', 800],

  'namespace_crowd': ['namespaces/crowd.py --seconds 90', 'full release', 1200, greedy_node],
  'namespace_dev': ['namespaces/dev.py', 'ci', 800],
  'namespace_disk': ['namespaces/disk.py', 'full', 800],
  'namespace_guide': ['namespaces/guide.py', 'ci', 800],
  'namespace_members': ['namespaces/members.py', 'full', 800],
  'namespace_operations': ['namespaces/operations.py', 'full release', 3600],
  'namespace_quotas_unknown': ['namespaces/quotas.py unknown', 'full', 1200, greedy_node],
  'namespace_quotas_uncemented': ['namespaces/quotas.py uncemented', 'full', 1200, greedy_node],
  'namespace_quotas_share': ['namespaces/quotas.py share', 'full', 1200, greedy_node],
  'namespace_quotas_visible': ['namespaces/quotas.py visible', 'ci', 600],
  'namespace_quotas_early': ['namespaces/quotas.py early', 'full', 1200, greedy_node],
  'namespace_quotas_tokens': ['namespaces/quotas.py tokens', 'full', 1200, greedy_node],
  'cluster_namespace_readers': ['namespaces/readers.py', 'full release', 600, libdsn_probe],
  'namespace_rollups': ['namespaces/rollups.py', 'full', 800],

  'cluster_access': ['node/access.py', 'ci sanitize', 800],
  'cluster_admission': ['node/admission.py', 'ci sanitize waits', 800, libdsn_probe],
  'cluster_checkpoint': ['node/checkpoint.py', 'full waits', 800],
  'cluster_config': ['node/config.py', 'ci', 800],
  'cluster_dev': ['node/dev.py', 'ci', 800, [wallets_built['payments'], kernel_token_library]],
  'cluster_dev_history': ['node/dev_history.py', 'ci', 600,
    [wallets_built['payments'], kernel_calls, kernel_upgrading_library, wrapped_guest, libdsn_probe]],
  'cluster_dev_replay': ['node/dev_replay.py', 'ci', 600, wallets_built['payments']],
  'cluster_dev_seats': ['node/dev_seats.py', 'ci waits', 900],
  'cluster_dev_timers': ['node/dev_timers.py', 'ci', 600, alarms_kernel],
  'cluster_doctor': ['node/doctor.py', 'ci release', 800],
  'cluster_doctor_verdicts': ['node/doctor_verdicts.py', 'ci', 800],
  'cluster_failover': ['node/failover.py', 'ci sanitize', 400],
  'cluster_hangup': ['node/hangup.py', 'ci sanitize', 400],
  'cluster_happy': ['node/happy.py', 'ci sanitize', 800],
  'cluster_launcher': ['node/launcher.py', 'ci', 400],
  'cluster_long_links': ['node/long_links.py', 'ci sanitize waits', 800],
  'cluster_lost_files': ['node/lost_files.py', 'ci', 800],
  'cluster_shared_loss': ['node/shared_loss.py', 'ci', 800],
  'cluster_monitoring': ['node/monitoring.py', 'ci waits', 800],
  'cluster_neighbours': ['node/neighbours.py', 'ci', 400],
  'cluster_networks': ['node/networks.py', 'ci', 400],
  'cluster_outputs': ['node/outputs.py', 'ci', 400],
  'own_history_empty_rounds': ['node/own_history.py empty_rounds', 'ci', 1200],
  'own_history_full_disk': ['node/own_history.py full_disk', 'full', 1200],
  'cluster_own_proxy': ['node/own_proxy.py', 'ci sanitize', 400],
  'cluster_passwords': ['node/passwords.py', 'ci', 400],
  'cluster_proxy': ['node/proxy.py', 'ci waits', 800],
  'cluster_readme': ['node/readme.py', 'ci release', 400],
  'cluster_rejoin_twice': ['node/rejoin_twice.py', 'ci', 400],
  'cluster_retain': ['node/retain.py', 'full waits', 800],
  'cluster_short_refs': ['node/short_refs.py', 'full', 800],
  'cluster_signer': ['node/signer.py', 'ci', 400],
  'cluster_stored_data': ['node/stored_data.py', 'ci waits', 800],
  'cluster_stores': ['node/stores.py', 'ci waits', 800],
  'cluster_witness': ['node/witness.py', 'ci waits', 800],
  'cluster_strangers': ['node/strangers.py', 'ci', 800],

  'cluster_answers': ['observer/answers.py', 'ci', 600, [wallets_built['payments'], kernel_tables]],
  'cluster_connections': ['observer/connections.py', 'ci', 400, wallets_built['payments']],
  'cluster_exact_streams': ['observer/exact_streams.py', 'ci sanitize', 600, wallets_built['payments']],
  'cluster_feed': ['observer/feed.py', 'ci sanitize', 400],
  'cluster_many_changes': ['observer/many_changes.py', 'ci', 600, wallets_built['payments']],
  'cluster_many_streams': ['observer/many_streams.py', 'ci', 600, wallets_built['payments']],
  'cluster_several_sequencers': ['observer/several_sequencers.py', 'ci sanitize waits', 600],
  'cluster_full_disk': ['observer/full_disk.py', 'full', 900],
  'cluster_gateway': ['observer/gateway.py', 'ci sanitize', 400],
  'cluster_resends': ['observer/resends.py', 'ci waits', 600, libdsn_probe],
  'cluster_observer': ['observer/observer.py', 'ci', 800],
  'cluster_observer_api': ['observer/observer_api.py', 'ci sanitize waits', 800],
  'cluster_observer_election': ['observer/election.py', 'ci sanitize waits', 400],
  'cluster_openapi': ['observer/openapi.py', 'full release', 800],
  'cluster_replica_state': ['observer/replica_state.py', 'ci', 600],
  'cluster_replicas': ['observer/replicas.py', 'full', 600],
  'cluster_snapshot_fetch': ['observer/snapshot_fetch.py', 'ci', 600],

  'cluster_backpressure': ['rollup/backpressure.py', 'ci waits', 600, libdsn_probe],
  'cluster_bridge': ['rollup/bridge.py', 'ci waits', 800],
  'cluster_bridge_operator': ['rollup/bridge_operator.py', 'ci', 800, wrapped_guest],
  'cluster_bridge_tool': ['rollup/bridge_tool.py', 'ci', 800],
  'cluster_contract': ['rollup/contract.py', 'ci release', 800],
  'cluster_governance_commands': ['rollup/governance_commands.py', 'ci', 800, wrapped_guest],
  'cluster_ipfs': ['rollup/ipfs.py', 'ci waits', 800],
  'cluster_lost_committee': ['rollup/lost_committee.py', 'ci', 800, wallets_built['payments']],
  'cluster_originations': ['rollup/originations.py', 'ci', 400],
  'cluster_replaced_in_notice': ['rollup/replaced_in_notice.py', 'ci', 800,
    [wallets_built['payments'], libdsn_probe]],
  'cluster_verify_rollup': ['rollup/verify_rollup.py', 'ci', 400, [wrapped_guest, kernel_token_library]],
  'cluster_reveal': ['rollup/payload.py --mode reveal', 'ci', 800],
  'cluster_dal': ['rollup/payload.py --mode dal', 'ci release waits', 800],
  'cluster_prefix': ['rollup/prefix.py', 'ci release', 400, kernel_token_library],
  'cluster_prefix_prune': ['rollup/prefix.py --prune', 'full release', 1200, kernel_token_library],
  'cluster_protocol': ['rollup/protocol.py', 'ci', 400],
  'cluster_repeats': ['rollup/repeats.py', 'ci', 800],
  'cluster_rollup': ['rollup/rollup.py', 'quick', 800],
  'cluster_upgrade': ['rollup/upgrade.py', 'ci release waits', 800],

  'wrapped_admission': ['wrapped/admission.py', 'ci', 600, wrapped_guest],
  'wrapped_dev': ['wrapped/dev.py', 'ci', 400, wrapped_guest],
  'wrapped_dev_founders': ['wrapped/dev_founders.py', 'full waits', 1800, wrapped_guest],
  'wrapped_adoption': ['wrapped/adoption.py faults', 'ci', 600, wrapped_guest],
  'wrapped_adoption_long': ['wrapped/adoption.py long', 'full', 1200, wrapped_guest],
  'wrapped_node_routes': ['wrapped/node_routes.py', 'ci', 600, wrapped_guest],
  'wrapped_readers': ['wrapped/readers.py tenant retention slow', 'full release', 1800, wrapped_guest],
  'wrapped_sequencer': ['wrapped/sequencer.py', 'ci sanitize', 600, wrapped_guest],
  'wrapped_sequencer_faults': ['wrapped/sequencer_cases.py slow preimage divergence long_paths', 'full', 1200, wrapped_guest],
  'wrapped_sequencer_life': ['wrapped/sequencer_cases.py life pinned', 'full', 1200, wrapped_guest],
  'wrapped_sequencer_modes': ['wrapped/sequencer_cases.py backlog inbox dal reveal', 'full', 1200, wrapped_guest],
  'wrapped_undo': ['wrapped/undo.py', 'ci', 600, wrapped_guest],

  'libdsn_network': ['../clients_c/network.py', 'ci', 400, [api_server, libdsn_probe]],
}
foreach name, row : cluster_tests
  words = row[0].split()
  arguments = ['--build', meson.project_build_root(), '--slow', cluster_slow]
  foreach i : range(1, words.length())
    arguments += words[i]
  endforeach
  if cluster_slow == '1' or not row[1].contains('release')
    test(name, find_program(words[0]), args: arguments, suite: ['cluster', row[1].replace('release', '').split()],
      timeout: row[2], depends: [cluster_programs, row.get(3, [])])
  endif
endforeach

test('lint_drills', find_program('chaos/test_drills.py'), suite: ['lint', 'ci'])
