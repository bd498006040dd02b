# The deterministic simulator: whole networks of production cores, seeded. `sim --help` tells the rest.
sim_sources = files(
  'adversary.c',
  'check_agreement.c',
  'check_bounds.c',
  'check_clients.c',
  'check_latency.c',
  'check_memory.c',
  'check_order.c',
  'check_posting.c',
  'check_progress.c',
  'check_rot.c',
  'check_shown.c',
  'check_signing.c',
  'check_slashing.c',
  'check_votes.c',
  'check_work.c',
  'clients.c',
  'disk.c',
  'faults.c',
  'junk.c',
  'junk_checkpoint.c',
  'junk_flood.c',
  'network.c',
  'node.c',
  'old_copy.c',
  'options.c',
  'perform.c',
  'queue.c',
  'quotas.c',
  'random.c',
  'registry.c',
  'restore.c',
  'rot.c',
  'short_links.c',
  'slot_map.c',
  'table.c',
  'votes.c',
  'world.c',
  '../../common/quota.c',
  '../../common/verdict.c',
  '../../consensus/worker/repairs.c',
)
sim_parts = static_library('sim_parts', sim_sources, proto_bond_rule, include_directories: root)
sim_crypto_fast = static_library('sim_crypto_fast', crypto_fast_source, include_directories: root)

test('sim_parts',
  executable('test_sim_parts', 'test_sim_parts.c',
    '../../common/check.c', '../../common/clock.c', '../../common/log.c', '../../common/log_output.c',
    crypto_fast_source, 'deployment/mesh_rules.c', 'disk.c',
    'queue.c', 'random.c', 'table.c', include_directories: root, dependencies: [cmocka, threads]),
  suite: ['unit', 'quick', 'sanitize'])

count_checks = '-Wl,--wrap=crypto_verify,--wrap=crypto_sign' # check_work.c
sim_link = declare_dependency(link_with: [sim_parts, sim_crypto_fast], include_directories: root, link_args: count_checks,
  dependencies: [consensus_core_dep, consensus_pacing_dep])

# name: [sources, further dependencies]
sim_mains = {
  'sim': ['main.c', []],
  'scenario_regressions': [files('regressions/main.c', 'regressions/core.c', 'regressions/false_alarms.c',
    'regressions/lanes.c', 'regressions/rejoin.c'), []],
}
foreach name : ['blows', 'catch_up', 'closing', 'cost', 'fast_commit', 'handover', 'heal', 'hole', 'idle', 'latency', 'old_store',
    'orphan', 'phantom', 'quota', 'recovery', 'return', 'seats', 'short_refs', 'shunned', 'slow', 'small_disks', 'sparse',
    'withheld']
  sim_mains += {'scenario_' + name: ['scenario_' + name + '.c', []]}
endforeach
sim_programs = {}
foreach name, main : sim_mains
  sim_programs += {name: executable(name, main[0], dependencies: [sim_link, main[1]])}
endforeach
# With real hashes and signatures.
sim_programs += {'sim_sodium': executable('sim_sodium', 'main.c', link_with: sim_parts, link_args: count_checks,
  dependencies: [consensus_core_dep, consensus_pacing_dep, common_sodium_dep])}

# ---- The same programs with the bugs of mutations.ini in them, each behind a switch ----

mutated_files = [
  'common/format/codec.c', 'common/format/committee.c', 'consensus/order/commit_rule.c', 'consensus/core/step/batches.c',
  'consensus/core/step/certificates.c', 'consensus/core/step/checkpoints.c', 'consensus/core/core.c',
  'consensus/core/step/ordering.c', 'consensus/core/step/propose.c', 'consensus/core/proposer.c', 'consensus/core/step/restore.c',
  'consensus/core/step/sync.c', 'consensus/core/step/lists.c', 'consensus/core/certifier.c', 'common/format/votes.c',
  'consensus/order/dag.c', 'consensus/order/dag_walk.c', 'consensus/order/executed.c',
  'consensus/order/orderer.c', 'consensus/core/step/recovery.c', 'consensus/core/step/rejoin.c',
  'consensus/core/step/store_check.c', 'consensus/core/step/votes.c',
  'consensus/order/reports.c', 'consensus/order/schedule.c', 'consensus/core/voter.c',
  'consensus/order/closing.c', 'consensus/order/preblock_cutter.c', 'consensus/core/step/epoch.c',
  'consensus/core/batch_table.c', 'consensus/core/batch_fetch.c', 'consensus/core/step/quotas.c',
  'consensus/core/step/peer_checks.c', 'consensus/core/step/rounds.c', 'consensus/core/short_refs.c',
  'consensus/pacing/pacing.c', 'consensus/core/step/attesting.c',
  'consensus/succession/carry.c', 'consensus/succession/marks.c', 'consensus/succession/outcome.c',
  'consensus/succession/retirement.c', 'consensus/core/wire.c', 'consensus/core/synchronizer.c',
  'consensus/worker/repairs.c', 'consensus/core/prefetch.c', 'consensus/core/step/ranges.c',
  'common/election/ballot.c', 'common/election/entry.c', 'common/election/hearing.c', 'common/election/line.c',
  'common/election/step.c', 'common/election/tally.c',
  'tests/sim/check_order.c', 'tests/sim/check_progress.c', 'tests/sim/check_signing.c', 'tests/sim/disk.c',
  'tests/sim/node.c', 'tests/sim/world.c',
]
sim_is_plain = get_option('b_sanitize') == 'none'
if sim_is_plain
  mutated_outputs = ['mutation_names.h']
  mutated_inputs = [files('mutations.ini', 'mutate.py')]
  foreach file : mutated_files
    mutated_outputs += file.replace('/', '_')
    mutated_inputs += files('../..' / file)
  endforeach
  mutated_sources = custom_target('mutated_sources', output: mutated_outputs, depend_files: mutated_inputs,
    command: [find_program('mutate.py'), files('mutations.ini'), meson.project_source_root(), '@OUTDIR@', mutated_files])
  mutation_switch = [files('mutation.c'), mutated_sources[0]]
  mutated_copies = {}
  mutated_core = []
  mutated_driver = []
  mutated_election = []
  foreach i : range(mutated_files.length())
    mutated_copies += {mutated_files[i]: mutated_sources[i + 1]}
    if mutated_files[i].startswith('tests/') or mutated_files[i].startswith('consensus/pacing/')
      mutated_driver += mutated_sources[i + 1]
    elif mutated_files[i].startswith('common/election/')
      mutated_election += mutated_sources[i + 1]
    else
      mutated_core += mutated_sources[i + 1]
    endif
  endforeach
  # These copies are compiled without debug information, which is faster.
  mutated_settings = {'include_directories': root, 'override_options': ['werror=false', 'warning_level=0', 'debug=false']}
  sim_mutated_core = static_library('sim_mutated_core', mutation_switch, mutated_core, kwargs: mutated_settings)
  sim_mutated_driver = static_library('sim_mutated_driver', mutated_driver, kwargs: mutated_settings)

  mutated_programs = []
  foreach name, main : sim_mains
    mutated_programs += executable(name + '_mutated', objects: sim_programs[name].extract_all_objects(recursive: false),
      link_whole: [sim_mutated_core, sim_mutated_driver], dependencies: [sim_link, main[1]])
  endforeach
  foreach name, folder : {'test_executed': 'order', 'test_batch_table': 'core'}
    mutated_programs += executable(name + '_mutated', '../unit/consensus' / folder / name + '.c',
      link_whole: sim_mutated_core, dependencies: [core_world_dep, consensus_succession_dep, cmocka])
  endforeach

  mutated_programs += executable('test_orderer_mutated', '../unit/consensus/order/test_orderer.c',
    link_whole: sim_mutated_core, dependencies: [dag_testing_dep, consensus_core_dep, consensus_succession_dep, cmocka])

  # Cores with small limits, so that runs reach them all the time. In `narrow` an author may have 64 batch numbers open.
  # In `shallow` the DAG keeps six rounds and the schedule twelve. Each is compiled once, with the switches.
  small_core = mutation_switch
  foreach folder, sources : {'consensus/order': consensus_order_sources, 'consensus/core': consensus_core_sources,
      'consensus/core/step': consensus_core_step_sources}
    foreach source : sources
      small_core += mutated_copies.get(folder / import('fs').name(source), source)
    endforeach
  endforeach
  foreach name, variant : {'sim_narrow': [['-DEXECUTED_WINDOW=64u'], []],
      'sim_shallow': [['-DGC_DEPTH=6u', '-DSCHEDULE_WINDOW=12u'], sim_sources]}
    small_library = static_library(name, 'main.c', small_core, variant[1], c_args: variant[0], kwargs: mutated_settings)
    small = declare_dependency(link_with: [sim_parts, sim_crypto_fast], link_args: count_checks, dependencies: consensus_pacing_dep,
      link_whole: small_library)
    sim_programs += {name: executable(name, dependencies: small)}
    if name != 'sim_shallow' # no mutation needs it
      mutated_programs += executable(name + '_mutated', dependencies: small)
    else
      shallow = {'library': small_library, 'limits': variant[0]}
    endif
  endforeach

  # For `make model`: programs with the switches that also print the cores' decisions (model_trace.c).
  itf = static_library('sim_itf', 'itf.c', include_directories: root)
  traced_calls = '-Wl,--wrap=orderer_decide,--wrap=orderer_order,--wrap=core_may_promise,--wrap=core_speak_of_end,' + \
    '--wrap=preblock_cutter_next'
  executable('sim_traced', 'model_trace.c', objects: sim_programs['sim'].extract_all_objects(recursive: false),
    link_whole: [sim_mutated_core, sim_mutated_driver], link_with: itf, link_args: traced_calls, dependencies: sim_link)
  foreach name, main : {'sim_shallow_traced': 'main.c', 'scenario_shunned_shallow_traced': 'scenario_shunned.c'}
    executable(name, main, 'model_trace.c', c_args: shallow['limits'], include_directories: root,
      link_with: [shallow['library'], itf, sim_parts, sim_crypto_fast], link_args: [count_checks, traced_calls],
      dependencies: consensus_pacing_dep)
  endforeach
endif

subdir('deployment')
subdir('election')
subdir('succession')

if sim_is_plain
  test('sim_mutations_cited', find_program('mutations.py'), depends: mutated_programs,
    args: ['--programs', meson.current_build_dir(), '--jobs', '1', '--cited'], suite: ['sim', 'ci'], timeout: 900)
  foreach shard : ['1', '2', '3', '4']
    test('sim_mutations_' + shard, find_program('mutations.py'), depends: mutated_programs,
      args: ['--programs', meson.current_build_dir(), '--jobs', '1', '--no-cited', '--shard', shard + '/4'],
      suite: ['sim', 'ci'], timeout: 900)
  endforeach
  test('sim_mutation_runner', find_program('test_mutations.py'), suite: ['sim', 'quick'], timeout: 120)
  test('lint_seeds', find_program('lint_seeds.py'), args: meson.project_build_root(),
    depends: sim_programs['scenario_regressions'], suite: ['lint', 'ci'])
endif

# ---- Random searches. A seed that found a bug goes to mutations.ini, not here (lint_seeds.py). ----

# name: [program, seeds in `make test`, seeds in `make test-full`, options]
sim_searches = {
  'sim_all_faults': ['sim', 4, 20, '--seconds 30 --faults all'],
  'sim_four': ['sim', 12, 60, '--nodes 4'],
  'sim_ten': ['sim', 2, 20, '--nodes 10'],
  'sim_thirteen': ['sim', 1, 8, '--nodes 13 --unequal 1'],
  'sim_real_crypto': ['sim_sodium', 1, 3, '--seconds 5'],
  'sim_twice': ['sim', 3, 10, '--seconds 10 --twice'],
  'sim_one_member_keeps_others_busy': ['sim', 2, 10, '--faults flood,crash'],
  'sim_narrow': ['sim_narrow', 3, 40, '--rate 3000 --bytes 500 --faults crash,power,partition,equivocate,withhold'],
  'sim_large_headers': ['sim', 6, 60, '--header-bytes 8388608 --rate 3000 --bytes 400000 --seconds 15'],
  'sim_shallow': ['sim_shallow', 10, 100, ''],
  'sim_handover': ['sim', 4, 60, '--handover 1'],
  'sim_handover_shallow': ['sim_shallow', 4, 60, '--handover 1 --bridge 1'],
  'sim_signer': ['sim', 4, 40, '--signer 1'],
  'sim_signer_without_power': ['sim', 6, 60, '--signer 1 --nodes 4 --handover 1 --faults power,crash,dead,slow-disk'],
  'sim_namespaces': ['sim', 3, 20, '--namespaces 4 --bridge 1'],
  'sim_namespaces_shallow': ['sim_shallow', 4, 60, '--namespaces 8 --prune 1 --signer 1'],
  'sim_namespaces_handover': ['sim_shallow', 4, 60, '--namespaces 3 --handover 1 --bridge 1'],
  'sim_quotas': ['sim', 3, 40, '--quotas 1 --namespaces 2 --nodes 4 --rate 1200 --bytes 400000'],
  'sim_quotas_handover': ['sim', 1, 20, '--quotas 1 --namespaces 3 --handover 1 --bytes 400000'],
  'sim_seats': ['sim', 4, 100, '--quotas 2 --namespaces 2'],
  'sim_seats_handover': ['sim', 2, 40, '--quotas 2 --nodes 4 --handover 1'],
  'sim_lanes': ['sim', 6, 200, '--lanes 4'],
  'sim_lanes_handover': ['sim', 3, 60, '--lanes 4 --nodes 4 --handover 1 --namespaces 2 --bridge 1 --signer 1'],
  'sim_lanes_quotas': ['sim', 1, 20, '--lanes 2 --quotas 1 --namespaces 2 --nodes 4 --rate 1200 --bytes 400000'],
  'sim_lanes_checkpoints': ['sim', 1, 20, '--lanes 4 --nodes 4 --signer 1 --prune 1 --skip 1 --namespaces 2 --seconds 60 '
    + '--delay-min 1000 --delay-mean 10000 --faults crash,power,wipe,partition,loss'],
  'sim_lanes_shallow': ['sim_shallow', 4, 100, '--lanes 3'],
  'sim_lanes_fixed_windows': ['sim_shallow', 2, 50, '--lanes 3 --fixed-windows 1'],
  'sim_bridge': ['sim', 3, 20, '--bridge 1'],
  'sim_short_links': ['sim', 4, 60, '--short-links 1 --delay-min 1000 --delay-mean 5000 --seconds 10'],
}
# Members prune all that checkpoints allow and rounds pass quickly, so a member that was away starts from a checkpoint.
forgetful = '--seconds 30 --prune 1 --delay-min 1000 --delay-mean 2000 --sync 300 --faults '
foreach faults : ['crash,wipe,partition', 'wipe,junk,slow-disk', 'crash,wipe,dead,junk', 'wipe,slow-node,slow-disk',
    'equivocate,withhold,crash,power']
  sim_searches += {'sim_forgetful_' + faults.underscorify(): ['sim', 1, 20, forgetful + faults]}
endforeach
sim_searches += {'sim_skipping': ['sim_shallow', 8, 60, '--seconds 20 --prune 0 --skip 1 --delay-min 1000 --delay-mean 2000 '
  + '--sync 300 --faults equivocate,withhold,junk,wipe,power,slow-disk']}
foreach nodes : ['4', '7']
  sim_searches += {
    'sim_old_copy_' + nodes: ['sim', 4, 40, '--faults old-copy,crash,partition --nodes ' + nodes],
    'sim_rot_' + nodes: ['sim', 4, 40, '--faults rot,crash,bulk,wipe --nodes ' + nodes],
  }
endforeach
foreach name, search : sim_is_plain ? sim_searches : {}
  test(name, sim_programs[search[0]], args: ['--seeds', '1..@0@'.format(search[1]), search[3].split()],
    suite: search[0] == 'sim_shallow' and name != 'sim_shallow' ? ['sim', 'full'] : ['sim', 'quick'], timeout: 300)
  test(name + '_full', sim_programs[search[0]], args: ['--seeds', '1..@0@'.format(search[2]), search[3].split()],
    suite: ['sim', 'full'], timeout: 600)
endforeach
foreach seeds : not sim_is_plain ? [] : ['1..30', '31..250', '251..500', '501..750', '751..1000']
  test('sim_seeds_' + seeds.replace('..', '_'), sim_programs['sim'], args: ['--seeds', seeds, '--seconds', '30'],
    suite: seeds.startswith('1..') ? ['sim', 'quick'] : ['sim', 'full'], timeout: 600)
endforeach

# ---- Scenarios ----

# name: [scenario, arguments in `make test`, arguments of the long form if there is one]
sim_scenarios = {
  'sim_a_late_record_ends_who_starts_from_a_checkpoint': ['return', 'late-record'],
  'sim_a_member_without_room_skips': ['return', 'skips'],
  'sim_a_member_without_room_gets_no_checkpoint': ['return', 'cannot-skip'],
  'sim_one_member_keeps_a_returning_one_out': ['return', 'small-answers'],
  'sim_what_a_dead_member_promised': ['orphan', 'short', ''],
  'sim_a_network_that_keeps_anchors_back_for_hours': ['withheld', ''],
  'sim_one_member_attests_sparsely': ['sparse', 'short', ''],
  'sim_closing_with_faulty_members': ['closing', ''],
  'sim_quota': ['quota', ''],
  'sim_capped_seats': ['seats', ''],
  'sim_small_disks': ['small_disks', ''],
  'sim_phantom': ['phantom', ''],
  'sim_short_refs': ['short_refs', ''],
  'sim_a_hole_below_the_quorum_round': ['hole', ''],
  'sim_a_hole_and_slow_answers': ['hole', 'slow'],
  'sim_a_hole_that_peers_have_pruned': ['hole', 'pruned'],
  'sim_an_idle_network_costs_nothing': ['idle', ''],
  'sim_latency': ['latency', 'short', ''],
  'sim_recovery': ['recovery', ''],
  'sim_shunned': ['shunned', '--seeds 2', ''],
  'sim_fast_commit': ['fast_commit', 'short', ''],
  'sim_handover_without_power': ['handover', 'short', ''],
  'sim_power': ['blows', 'power --every 64', 'power --every 8'],
  'sim_crash': ['blows', 'crash --every 16', 'crash --every 8'],
  'sim_turns': ['blows', 'turns'],
  'sim_absence': ['blows', 'absence --nodes 4', 'absence'],
  'sim_old_copies': ['blows', 'old-copies --every 200 --nodes 4', 'old-copies --every 200'],
  'sim_old_store': ['old_store', '--seeds 1..12', '--seeds 25..1000'],
  'sim_cost': ['cost', 'short', ''],
  'sim_one_slow_member': ['slow', '7', ''],
  'sim_catch_up_with_faulty_suppliers': ['catch_up', 'silent short omitting forging', '--seeds 1 20'],
  'sim_heal': ['heal', 'short', ''],
}
foreach name, scenario : sim_is_plain ? sim_scenarios : {}
  test(name, sim_programs['scenario_' + scenario[0]], args: scenario[1].split(), suite: ['sim', 'quick'], timeout: 300)
  if scenario.length() > 2
    test(name + '_full', sim_programs['scenario_' + scenario[0]], args: scenario[2].split(), suite: ['sim', 'full'],
      timeout: 600)
  endif
endforeach

# name: [scenario, arguments, whether `make test` runs it]
sim_lane_scenarios = {
  'stall': ['withheld', '', true],
  'idle': ['idle', '', true],
  'closing': ['closing', '', false],
  'orphan': ['orphan', 'short', false],
  'power': ['blows', 'power --every 64', false],
  'quota': ['quota', '', false],
  'small_disks': ['small_disks', '', false],
  'hole': ['hole', '', false],
  'hole_slow': ['hole', 'slow', false],
  'hole_pruned': ['hole', 'pruned', false],
}
foreach name, scenario : sim_is_plain ? sim_lane_scenarios : {}
  test('sim_lanes_' + name, sim_programs['scenario_' + scenario[0]], args: scenario[1].split(), env: {'SIM_LANES': '4'},
    suite: scenario[2] ? ['sim', 'quick'] : ['sim', 'full'], timeout: 600)
endforeach

# ---- Under ASan and UBSan ----

test('sim_regressions', sim_programs['scenario_regressions'], suite: ['sim', 'quick', 'sanitize'], timeout: 300)
foreach name, options : {
  'all_faults': '--seeds 1..2 --faults all',
  'handover': '--seeds 1..3 --nodes 4 --handover 1 --bridge 1 --signer 1',
  'lanes': '--seeds 1..2 --nodes 4 --lanes 4 --seconds 10 --faults all',
  'checkpoints': '--seeds 1..2 --nodes 4 ' + forgetful + 'crash,wipe,rot',
}
  test('sim_sanitized_' + name, sim_programs['sim'], args: options.split(), env: {'SIM_SEEDS': ''},
    suite: ['sim', 'quick', 'sanitize'], timeout: 300)
endforeach
if not sim_is_plain
  test('sim_sanitized_full', sim_programs['sim'], args: ['--seeds', '1..100', '--seconds', '30'], env: {'SIM_SEEDS': ''},
    suite: ['sim', 'full'], timeout: 900)
endif
