# The sequencer as a program.
sequencer_slow = get_option('b_sanitize') == 'none' ? '1' : '3'
# Long ones of which the unit tests and the other cluster tests have the C code: not in the sanitizer builds.
sequencer_long = get_option('b_sanitize') == 'none' ? ['rollup_faults'] : []
foreach name : ['api', 'kernels', 'restarts'] + sequencer_long
  test('sequencer_' + name, find_program(name + '.py'),
    args: ['--build', meson.project_build_root(), '--slow', sequencer_slow],
    depends: [dsn_sequencer, dsn_rollup, dsn_node, dsn_listener, dsn_tool, cluster_submit, held_compiler],
    suite: {'api': ['cluster', 'ci', 'sanitize'], 'restarts': 'full', 'rollup_faults': 'full'}.get(name, ['cluster', 'ci']),
    timeout: 300)
endforeach

kernel_table = custom_target('kernel_table.wasm',
  output: 'kernel_table.wasm',
  build_by_default: true,
  depends: libsodium_source,
  depend_files: [kernel_sources, kernel_headers, common_format_sources, 'table.c'],
  env: {'APPLICATION': meson.current_source_dir() / 'table.c'},
  command: [build_kernel, '@OUTPUT@', libsodium_directory])
custom_target(output: 'many_accounts.wasm', depends: libsodium_source, # for bench-state
  depend_files: [kernel_sources, kernel_headers, common_format_sources, 'many_accounts.c', '../../examples/payments/application.c'],
  env: {'APPLICATION': meson.current_source_dir() / 'many_accounts.c'},
  command: [build_kernel, '@OUTPUT@', libsodium_directory])
test('sequencer_saved_state', find_program('saved_state.py'),
  args: ['--build', meson.project_build_root(), '--slow', sequencer_slow],
  depends: [dsn_sequencer, dsn_rollup, dsn_node, dsn_tool, cluster_submit, kernel_table],
  suite: ['cluster', 'ci'], timeout: 600)

kernel_outcomes = custom_target(output: 'kernel_outcomes.wasm', input: wallets_built['payments'], build_by_default: true,
  command: ['cp', '@INPUT@', '@OUTPUT@'])
test('sequencer_outcomes', find_program('outcomes.py'),
  args: ['--build', meson.project_build_root(), '--slow', sequencer_slow],
  depends: [dsn_sequencer, dsn_rollup, dsn_node, dsn_tool, kernel_outcomes],
  suite: ['cluster', 'ci', 'sanitize'], timeout: 600)
test('sequencer_own_member', find_program('own_member.py'),
  args: ['--build', meson.project_build_root(), '--slow', sequencer_slow],
  depends: [dsn_sequencer, dsn_rollup, dsn_node, dsn_tool, cluster_submit, liar, kernel_outcomes, wrapped_guest],
  suite: ['cluster', 'ci'], timeout: 600)
test('sequencer_crowd', find_program('crowd.py'), args: ['--build', meson.project_build_root()],
  depends: [dsn_sequencer, dsn_observer, dsn_rollup, dsn_node, dsn_tool, kernel_outcomes], suite: 'full', timeout: 900)
if get_option('b_sanitize') == 'none'
  test('sequencer_future_clock', find_program('future_clock.py'), args: ['--build', meson.project_build_root()],
    depends: [dsn_sequencer, dsn_tool, kernel_outcomes, bad_machine], suite: 'full', timeout: 300)
endif
test('sequencer_endpoints', find_program('endpoints.py'),
  args: ['--build', meson.project_build_root(), '--slow', sequencer_slow],
  depends: [dsn_sequencer, dsn_observer, dsn_rollup, dsn_node, dsn_tool, kernel_outcomes, kernel_table], suite: 'full', timeout: 600)
test('sequencer_results', find_program('results.py'),
  args: ['--build', meson.project_build_root(), '--slow', sequencer_slow],
  depends: [dsn_sequencer, dsn_rollup, dsn_node, dsn_tool, kernel_outcomes, kernel_calls], suite: 'full', timeout: 900)
test('sequencer_overload', find_program('overload.py'), args: ['--build', meson.project_build_root()],
  depends: [dsn_sequencer, dsn_rollup, dsn_node, dsn_tool, kernel_calls], suite: 'full', timeout: 900)
foreach name, parts : {'absent_holder': ['absent_holder'], 'abandoned_replay': ['abandoned_replay'],
    'refusals': ['refusing_members', 'locked_stores']}
  test('sequencer_' + name, find_program('results.py'),
    args: ['--build', meson.project_build_root(), '--slow', sequencer_slow, '--parts', parts],
    depends: [dsn_sequencer, dsn_rollup, dsn_node, dsn_tool, kernel_outcomes],
    suite: ['cluster', 'ci', 'waits'], timeout: 600)
endforeach

kernel_any_state = custom_target(output: 'kernel_any_state.wasm', depends: libsodium_source,
  depend_files: [kernel_sources, kernel_headers, common_format_sources, 'any_state.c'],
  env: {'KERNEL': meson.current_source_dir() / 'any_state.c'},
  command: [build_kernel, '@OUTPUT@', libsodium_directory, '-DAPPLICATION_OWN'])
test('sequencer_tables', find_program('tables.py'), args: ['--build', meson.project_build_root()],
  depends: [dsn_sequencer, dsn_observer, dsn_node, dsn_tool, kernel_any_state],
  suite: ['cluster', 'ci'], timeout: 600)

kernel_indexed = custom_target(output: 'kernel_indexed.wasm', depends: libsodium_source,
  depend_files: [kernel_sources, kernel_headers, common_format_sources, 'indexed.c', '../../examples/payments/application.c'],
  env: {'APPLICATION': meson.current_source_dir() / 'indexed.c'},
  command: [build_kernel, '@OUTPUT@', libsodium_directory])
test('sequencer_indexer', find_program('indexer.py'), args: ['--build', meson.project_build_root(), '--slow', sequencer_slow],
  depends: [dsn_sequencer, dsn_observer, dsn_rollup, dsn_node, dsn_tool, kernel_outcomes, kernel_indexed],
  suite: ['cluster', 'ci'], timeout: 600)
test('sequencer_rebuild', find_program('rebuild.py'), args: ['--build', meson.project_build_root(), '--slow', sequencer_slow],
  depends: [dsn_sequencer, dsn_rollup, dsn_node, dsn_tool, kernel_outcomes], suite: 'full', timeout: 900)
