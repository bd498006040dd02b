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
  'random.c',
  'registry.c',
  'restore.c',
  'rot.c',
  'slot_map.c',
  'table.c',
  'votes.c',
  'world.c',
)
sim_parts = static_library('sim_parts', sim_sources, include_directories: root)
sim_crypto_fast = static_library('sim_crypto_fast', crypto_fast_source, include_directories: root)

test('sim_parts',
  executable('test_sim_parts', 'test_sim_parts.c',
    '../../common/check.c', '../../common/log.c', '../../common/log_output.c', crypto_fast_source, 'disk.c',
    'queue.c', 'random.c', 'table.c', include_directories: root, dependencies: [cmocka, threads]),
  suite: 'unit')

count_checks = '-Wl,--wrap=crypto_verify,--wrap=crypto_sign' # check_work.c
sim_link = declare_dependency(link_with: [sim_parts, sim_crypto_fast], include_directories: root, link_args: count_checks,
  dependencies: consensus_core_dep)
sim = executable('sim', 'main.c', include_directories: root, dependencies: sim_link)
scenario_latency = executable('scenario_latency', 'scenario_latency.c',
  include_directories: root, dependencies: sim_link)
scenario_cost = executable('scenario_cost', 'scenario_cost.c',
  include_directories: root, dependencies: sim_link)
scenario_slow = executable('scenario_slow', 'scenario_slow.c',
  include_directories: root, dependencies: sim_link)
scenario_heal = executable('scenario_heal', 'scenario_heal.c',
  include_directories: root, dependencies: sim_link)
scenario_fast_commit = executable('scenario_fast_commit', 'scenario_fast_commit.c',
  include_directories: root, dependencies: sim_link)
scenario_blows = executable('scenario_blows', 'scenario_blows.c',
  include_directories: root, dependencies: sim_link)
scenario_return = executable('scenario_return', 'scenario_return.c',
  include_directories: root, dependencies: sim_link)
scenario_handover = executable('scenario_handover', 'scenario_handover.c',
  include_directories: root, dependencies: sim_link)
scenario_closing = executable('scenario_closing', 'scenario_closing.c',
  include_directories: root, dependencies: sim_link)
scenario_orphan = executable('scenario_orphan', 'scenario_orphan.c',
  include_directories: root, dependencies: sim_link)
scenario_withheld = executable('scenario_withheld', 'scenario_withheld.c',
  include_directories: root, dependencies: sim_link)
scenario_sparse = executable('scenario_sparse', 'scenario_sparse.c', crypto_fast_source,
  dependencies: [sim_link, consensus_node_dep])
scenario_phantom = executable('scenario_phantom', 'scenario_phantom.c',
  include_directories: root, dependencies: sim_link)
scenario_shunned = executable('scenario_shunned', 'scenario_shunned.c',
  include_directories: root, dependencies: sim_link)
scenario_hole = executable('scenario_hole', 'scenario_hole.c',
  include_directories: root, dependencies: sim_link)
scenario_idle = executable('scenario_idle', 'scenario_idle.c',
  include_directories: root, dependencies: sim_link)
# Where an author may have no more than 64 numbers open: at its edge all the time.
narrow = '-DEXECUTED_WINDOW=64u'
sim_narrow_core = static_library('sim_narrow_core', consensus_order_sources, consensus_core_sources, c_args: narrow,
  include_directories: root)
sim_narrow_link = declare_dependency(link_with: [sim_parts, sim_crypto_fast, sim_narrow_core], include_directories: root,
  link_args: count_checks, dependencies: common_format_dep)
sim_narrow = executable('sim_narrow', 'main.c', c_args: narrow, dependencies: sim_narrow_link)
# Where collection comes six rounds below the last ordered one, and the schedule looks back on twelve: at their edges all the
# time.
shallow = ['-DGC_DEPTH=6u', '-DSCHEDULE_WINDOW=12u']
sim_shallow_core = static_library('sim_shallow_core', consensus_order_sources, consensus_core_sources, c_args: shallow,
  include_directories: root)
sim_shallow_parts = static_library('sim_shallow_parts', sim_sources, c_args: shallow, include_directories: root)
sim_shallow_link = declare_dependency(link_with: [sim_shallow_parts, sim_crypto_fast, sim_shallow_core],
  include_directories: root, link_args: count_checks, dependencies: common_format_dep)
sim_shallow = executable('sim_shallow', 'main.c', c_args: shallow, dependencies: sim_shallow_link)
# The same programs with the bugs of mutations.ini in them, each behind a switch.
mutated_files = [
  'common/format/codec.c', 'common/format/committee.c', 'consensus/order/commit_rule.c', 'consensus/core/batches.c',
  'consensus/core/certificates.c', 'consensus/core/checkpoints.c', 'consensus/core/core.c',
  'consensus/core/ordering.c', 'consensus/core/propose.c', 'consensus/core/proposer.c', 'consensus/core/restore.c',
  'consensus/core/sync.c', 'consensus/core/lists.c', 'consensus/core/certifier.c', 'common/format/votes.c',
  'consensus/order/dag.c', 'consensus/order/dag_walk.c', 'consensus/order/executed.c',
  'consensus/order/orderer.c', 'consensus/core/recovery.c', 'consensus/core/rejoin.c',
  'consensus/order/reports.c', 'consensus/order/schedule.c', 'consensus/core/voter.c',
  'consensus/order/closing.c', 'consensus/order/preblock_cutter.c', 'consensus/core/epoch.c',
  'consensus/core/batch_table.c', 'consensus/core/batch_fetch.c',
  'consensus/succession/carry.c', 'consensus/succession/marks.c', 'consensus/succession/outcome.c',
  'consensus/succession/retirement.c',
]
mutated_outputs = ['mutation_names.h']
mutated_inputs = [files('mutations.ini', 'mutate.py')]
foreach file : mutated_files
  mutated_outputs += file.replace('/', '_')
  mutated_inputs += files('../..' / file)
endforeach
mutated_sources = custom_target('mutated_sources', output: mutated_outputs, depend_files: mutated_inputs,
  command: [find_program('mutate.py'), files('mutations.ini'), meson.project_source_root(), '@OUTDIR@', mutated_files])
sim_mutated_parts = static_library('sim_mutated_parts', 'mutation.c', mutated_sources, include_directories: root,
  override_options: ['werror=false', 'warning_level=0'])
foreach program : ['sim', 'scenario_fast_commit', 'scenario_heal', 'scenario_hole', 'scenario_orphan', 'scenario_return',
    'scenario_handover', 'scenario_idle', 'scenario_shunned', 'scenario_slow', 'scenario_withheld', 'scenario_closing']
  executable(program + '_mutated', program == 'sim' ? 'main.c' : program + '.c',
    objects: sim_mutated_parts.extract_all_objects(recursive: false), dependencies: sim_link)
endforeach
executable('scenario_sparse_mutated', 'scenario_sparse.c', crypto_fast_source,
  objects: sim_mutated_parts.extract_all_objects(recursive: false), dependencies: [sim_link, consensus_node_dep])
executable('sim_narrow_mutated', 'main.c', 'mutation.c', mutated_sources, c_args: narrow,
  include_directories: root, dependencies: sim_narrow_link, override_options: ['werror=false', 'warning_level=0'])
executable('sim_shallow_mutated', 'main.c', 'mutation.c', mutated_sources, c_args: shallow,
  include_directories: root, dependencies: sim_shallow_link, override_options: ['werror=false', 'warning_level=0'])

# The same with real hashes and signatures.
sim_sodium = executable('sim_sodium', 'main.c', include_directories: root, link_with: sim_parts, link_args: count_checks,
  dependencies: [consensus_core_dep, common_sodium_dep])

# A thousand seeds of 30 simulated seconds, and some of other sizes; SIM_SEEDS (percent) scales them, for slow
# builds.
foreach seeds : ['1..250', '251..500', '501..750', '751..1000']
  test('sim_seeds_' + seeds.replace('..', '_'), sim, args: ['--seeds', seeds, '--seconds', '30'], suite: 'sim',
    timeout: 600)
endforeach
test('sim_all_faults', sim, args: ['--seeds', '1..20', '--seconds', '30', '--faults', 'all'],
  suite: 'sim', timeout: 300)
test('sim_four', sim, args: ['--seeds', '1..60', '--seconds', '20', '--nodes', '4'], suite: 'sim', timeout: 300)
test('sim_ten', sim, args: ['--seeds', '1..20', '--seconds', '20', '--nodes', '10'], suite: 'sim', timeout: 300)
test('sim_thirteen', sim, args: ['--seeds', '1..8', '--seconds', '20', '--nodes', '13', '--unequal', '1'], suite: 'sim',
  timeout: 300)
test('sim_real_crypto', sim_sodium, args: ['--seeds', '1..3', '--seconds', '5'], suite: 'sim', timeout: 300)
test('sim_one_member_keeps_others_busy', sim, args: ['--seeds', '1..10', '--faults', 'flood,crash'], suite: 'sim', timeout: 120)
test('sim_a_late_record_ends_who_starts_from_a_checkpoint', scenario_return, args: 'late-record', suite: 'sim')
test('sim_one_member_keeps_a_returning_one_out', scenario_return, args: 'small-answers', suite: 'sim')
test('sim_what_a_dead_member_promised', scenario_orphan, suite: 'sim', timeout: 240)
test('sim_a_network_that_keeps_anchors_back_for_hours', scenario_withheld, suite: 'sim', timeout: 240)
test('sim_one_member_attests_sparsely', scenario_sparse, suite: 'sim', timeout: 240)
test('sim_closing_with_faulty_members', scenario_closing, suite: 'sim', timeout: 240)
test('sim_phantom', scenario_phantom, suite: 'sim', timeout: 120)
test('sim_a_hole_below_the_quorum_round', scenario_hole, suite: 'sim', timeout: 120)
test('sim_an_idle_network_costs_nothing', scenario_idle, suite: 'sim', timeout: 120)
test('sim_latency', scenario_latency, suite: 'sim', timeout: 120)
test('sim_shunned', scenario_shunned, suite: 'sim', timeout: 300)
test('sim_one_member_always_just_late', scenario_shunned, args: ['slow', '--seed', '1'], suite: 'sim', timeout: 120)
test('sim_fast_commit', scenario_fast_commit, suite: 'sim', timeout: 240)
# Every member lost its store in turn, and of certificates that were taken for implied while the node caught up no
# copy was left that anybody would serve.
test('sim_all_wiped_in_turn', sim, args: ['--seed', '1318', '--seconds', '30'], suite: 'sim', timeout: 120)
# Members that forget all that checkpoints allow, at rates at which rounds pass quickly: who was away or lost its store
# starts from a checkpoint. Most of what was ever executed twice, or promised and lost, was found here.
forgetful = ['--seconds', '30', '--prune', '1', '--delay-min', '1000', '--delay-mean', '2000', '--sync', '300']
foreach faults : ['crash,wipe,partition', 'wipe,junk,slow-disk', 'crash,wipe,dead,junk', 'wipe,slow-node,slow-disk',
    'equivocate,withhold,crash,power']
  test('sim_forgetful_' + faults.replace(',', '_').replace('-', '_'), sim,
    args: ['--seeds', '1..20', '--faults', faults] + forgetful, suite: 'sim', timeout: 300)
endforeach
# More batches than an author may have open.
test('sim_narrow', sim_narrow, args: ['--seeds', '1..40', '--seconds', '20', '--rate', '3000', '--bytes', '500',
  '--faults', 'crash,power,partition,equivocate,withhold'], suite: 'sim', timeout: 300)
test('sim_shallow', sim_shallow, args: ['--seeds', '1..100', '--seconds', '20'], suite: 'sim', timeout: 300)
# Who rejoined asked once more only when rounds stood still.
test('sim_rejoin_asks_again', sim_shallow, args: ['--seed', '273', '--fast', '1', '--every', '1', '--unequal', '0',
  '--prune', '0', '--faults', 'loss,wipe,clock,junk,old-copy', '--delay-min', '22000', '--delay-mean', '31000', '--sync',
  '300', '--rate', '205', '--bytes', '8453'], suite: 'sim', timeout: 120)
# A member whose own batch rotted before anybody had it named it for ever, and nobody could vote for its headers.
test('sim_rotten_batch_nobody_has', sim, args: ['--seed', '283', '--seconds', '30'], suite: 'sim', timeout: 120)
# An own batch is seen to have rotted between a start and the first new one, which must not get its number.
test('sim_rotten_batch_keeps_its_number', sim, args: ['--seed', '1028953', '--seconds', '8', '--fast', '0', '--every', '1',
  '--unequal', '1', '--prune', '0', '--faults', 'crash,rot', '--delay-min', '29000', '--delay-mean', '34000', '--sync', '300',
  '--rate', '136', '--bytes', '13270', '--stride', '1'], suite: 'sim', timeout: 120)
# The same, and it was repaired by then.
test('sim_repaired_batch_keeps_its_number', sim, args: ['--seed', '1028953', '--seconds', '30'], suite: 'sim', timeout: 120)
# A message that was delayed before the healing holds up its link for 82 s after it, and a quorum needs that link.
test('sim_link_stalled_beyond_healing', sim, args: ['--seed', '1034142', '--seconds', '30'], suite: 'sim', timeout: 120)
# An order that rests on an own vote which has not left yet is no fork and no order without a quorum: both are durable, or
# neither.
test('sim_own_vote_has_not_left', sim, args: ['--seed', '1001083', '--nodes', '4', '--seconds', '4', '--faults',
  'reorder,clock,slow-disk,bulk,junk', '--delay-min', '15000', '--delay-mean', '26000', '--rate', '12', '--bytes', '1'],
  suite: 'sim', timeout: 120)
# A member that lost its store fetches a batch of its own, never certified, because a Byzantine header names it.
test('sim_accepted_ends_with_the_store', sim, args: ['--seed', '1000584', '--seconds', '30'], suite: 'sim', timeout: 120)
# Only one member had a parent's certificate, and its answers came just behind Byzantine ones: no round for 42 s.
test('sim_an_answer_behind_another', sim, args: ['--seed', '1002987', '--seconds', '30', '--heal', '20'], suite: 'sim',
  timeout: 120)
test('sim_handover', sim, args: ['--seeds', '1..60', '--handover', '1'], suite: 'sim', timeout: 300)
test('sim_handover_shallow', sim_shallow, args: ['--seeds', '1..60', '--handover', '1', '--bridge', '1'], suite: 'sim',
  timeout: 300)
test('sim_handover_without_power', scenario_handover, suite: 'sim', timeout: 300)
test('sim_signer', sim, args: ['--seeds', '1..40', '--signer', '1'], suite: 'sim', timeout: 300)
test('sim_signer_without_power', sim, args: ['--seeds', '1..60', '--signer', '1', '--nodes', '4', '--handover', '1',
  '--faults', 'power,crash,dead,slow-disk'], suite: 'sim', timeout: 300)
test('sim_bridge', sim, args: ['--seeds', '1..20', '--bridge', '1'], suite: 'sim', timeout: 300)
# A member lost its store twice, and a batch of the life between closed the certified ones of the first.
test('sim_lives_out_of_order', sim, args: ['--seed', '1000719', '--seconds', '30', '--bridge', '1'], suite: 'sim', timeout: 120)
# The last vote of a quorum leaves its voter in a certificate alone.
test('sim_a_vote_in_a_certificate', sim, args: ['--seed', '1003845', '--seconds', '30'], suite: 'sim', timeout: 120)
# Byzantine members leave batches out, and honest ones waited for seconds before they asked: one was always behind.
test('sim_ordered_batches_left_out', sim, args: ['--seed', '1104820', '--nodes', '10', '--seconds', '30', '--stride', '1',
  '--fast', '0', '--every', '1', '--unequal', '0', '--prune', '1', '--faults', 'one-way,links,wipe,clock,flood',
  '--delay-min', '1000', '--delay-mean', '1000', '--sync', '300', '--rate', '204', '--bytes', '400000'],
  suite: 'sim', timeout: 600)
# A missing batch was asked of two members in turn, for ever, and both were dead.
test('sim_batch_of_dead_members', sim, args: ['--seed', '2276', '--seconds', '30'], suite: 'sim', timeout: 120)
foreach blow : ['power', 'crash', 'turns', 'absence']
  test('sim_' + blow, scenario_blows, args: [blow, '--every', '8'], suite: 'sim', timeout: 300)
endforeach
# Members that forgot what they signed, and disks that rot, each among other faults.
test('sim_old_copies', scenario_blows, args: ['old-copies', '--every', '200'], suite: 'sim', timeout: 300)
foreach nodes : ['4', '7']
  test('sim_old_copy_' + nodes, sim, args: ['--seeds', '1..40', '--seconds', '20', '--nodes', nodes,
    '--faults', 'old-copy,crash,partition'], suite: 'sim', timeout: 240)
  test('sim_rot_' + nodes, sim, args: ['--seeds', '1..40', '--seconds', '20', '--nodes', nodes,
    '--faults', 'rot,crash,bulk,wipe'], suite: 'sim', timeout: 240)
endforeach
# About the checkers and about time, not about memory: not in the sanitizer builds.
if get_option('b_sanitize') == 'none'
  test('sim_cost', scenario_cost, suite: 'sim', timeout: 240)
  test('sim_one_slow_member', scenario_slow, suite: 'sim', timeout: 240)
  test('sim_heal', scenario_heal, suite: 'sim', timeout: 120)
  test('sim_mutations', find_program('mutations.py'),
    args: ['--programs', meson.current_build_dir(), '--jobs', '1'], suite: 'sim', timeout: 600, priority: 1)
endif
test('sim_twice', sim, args: ['--seeds', '9001..9010', '--seconds', '10', '--twice'], suite: 'sim', timeout: 240)
