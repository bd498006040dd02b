system = executable('system', commit_source, 'child.c', 'main.c', 'shrink.c', dependencies: [system_dep, common_dep],
  link_depends: kernel_payments_library)

test('system_seeds', system, args: ['--seed', '14', '--count', '2', '--steps', '5', '--shrink', '0us'],
  depends: system_programs, suite: ['sim', 'ci'], timeout: 300)
foreach first : ['1', '7', '1000000000', '2000000000', '2000000006']
  test('system_seeds_from_' + first, system, args: ['--seed', first, '--count', '6'], depends: system_programs,
    suite: ['sim', 'full'], timeout: 1800)
endforeach
foreach name : ['catch_up_exceeds_disk', 'catch_up_under_traffic', 'pruned_while_sequencer_is_away', 'forced_before_first_copy', 'missed_checkpoints', 'old_batches_ordered_late',
    'pruning_after_cementing', 'sparse_late_batches', 'late_member_keeps_new_namespace', 'ended_epoch_owes_nothing', 'posted_despite_timeout',
    'handover_during_fetch', 'read_during_pruning', 'rejoin_within_retention', 'return_within_retention', 'history_within_retention',
    'rejoin_for_a_rollup', 'own_member_lies', 'own_member_lies_alone', 'own_member_fails_over', 'uncertified_end_of_epoch',
    'uncertified_end_within_retention', 'slow_history_under_traffic', 'all_disks_fill', 'one_disk_fills',
    'disks_fill_without_rollup_node', 'disks_fill_with_namespaces', 'replaced_committee', 'lost_folders']
  test('system_' + name, system, args: ['--plan', files('../../regressions/' + name + '.plan'), '--shrink', '0us'],
    depends: system_programs, suite: ['sim', 'ci'], timeout: 900)
endforeach
foreach name : ['seats', 'dead_member', 'candidate_stops', 'late_motion', 'late_decision']
  test('system_election_' + name, system, args: ['--plan', files('../../elections/' + name + '.plan'), '--shrink', '0us'],
    depends: system_programs, suite: ['sim', 'ci'], timeout: 900)
endforeach
foreach name : ['guarded', 'open']
  test('system_seats_' + name, system, args: ['--plan', files('../../seats/' + name + '.plan'), '--shrink', '0us'],
    depends: system_programs, suite: ['sim', 'ci'], timeout: 900)
endforeach
test('system_shrink', find_program('test_shrink.py'), args: system, depends: system_programs,
  suite: ['sim', 'ci'], timeout: 120)
if get_option('b_sanitize') == 'none'
  test('system_shrink_mutation', find_program('test_shrink.py'), args: [system, meson.project_build_root()],
    depends: system_programs, suite: ['sim', 'full'], timeout: 900)
endif
