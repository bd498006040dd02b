# Interfaces, data and kernels of the releases, with today's programs: tests/releases/README.md.
release_args = ['--build', meson.project_build_root(), '--slow', cluster_slow]
release_programs = [dsn_node, dsn_signer, dsn_listener, dsn_spammer, dsn_tool, dsn_observer, dsn_rollup, dsn_sequencer,
  dsn_feeder, cluster_submit, libdsn, libdsn_kernel]
foreach name : ['surface', 'version']
  test('release_' + name, find_program('test_' + name + '.py'), args: release_args, depends: release_programs,
    suite: name == 'version' ? ['releases', 'ci', 'sanitize'] : ['releases', 'ci'], timeout: 400)
endforeach
test('release_names', find_program('test_names.py'), suite: ['releases', 'ci'], timeout: 400)

foreach commit : ['74df9e1', '0c1eeabe', '1964893e', 'de3e412f', '8e774df4']
  test('release_data_' + commit, find_program('test_data.py'), args: release_args + ['--release', commit],
    depends: release_programs, suite: ['releases', 'ci'], timeout: 400)
endforeach

foreach commit, suites : {'74df9e1': ['releases', 'ci'], '0c1eeabe': 'full', '1964893e': 'full',
    'de3e412f': ['releases', 'ci']}
  test('release_lost_batches_' + commit, find_program('test_lost_batches.py'), args: release_args + ['--release', commit],
    depends: release_programs, suite: suites, timeout: 400)
endforeach

timed_payments = custom_target('timed_payments.wasm', output: 'timed_payments.wasm', depends: libsodium_source,
  depend_files: [kernel_sources, kernel_headers, common_format_sources, kernel_wallets_files,
    files('timed_payments/application.c', '../../examples/payments/application.c')],
  env: {'APPLICATION': meson.current_source_dir() / 'timed_payments/application.c'},
  command: [build_kernel, '@OUTPUT@', libsodium_directory])
stored_parts = {'dev': wrapped_guest, 'hole': [], 'posting': [], 'wallets': timed_payments, 'wrapped': wrapped_guest}
last_parts = stored_parts + {'copy': [], 'dal': [], 'election': [], 'epochs': [], 'false_end': [], 'migrated': [],
  'operator': [], 'signer': [], 'upgrades': []}
foreach commit, parts : {'1964893e': stored_parts, 'de3e412f': stored_parts + {'election': []}, '8e774df4': last_parts}
  foreach part, needed : parts
    test('release_stored_@0@_@1@'.format(part, commit), find_program('test_stored.py'),
      args: release_args + [part, '--release', commit], depends: [release_programs, needed], suite: ['releases', 'ci'],
      timeout: 400)
  endforeach
endforeach
test('release_file_kinds', find_program('test_file_kinds.py'), suite: ['releases', 'ci'], timeout: 400)

# These build the last release, or the kernels of earlier ones.
if get_option('b_sanitize') == 'none'
  foreach part, needed : stored_parts + {'election': []}
    test('release_live_stored_' + part, find_program('test_stored.py'), args: release_args + [part, '--live'],
      depends: [release_programs, needed], suite: 'full', timeout: 1200)
  endforeach
  foreach name, command : {
    'data': ['test_data.py', ['--live']],
    'examples': ['test_examples.py', []],
    'rolling': ['test_rolling.py', []],
    'short_refs': ['../cluster/node/short_refs.py', ['--mixed']],
    'store_check': ['test_store_check.py', []],
    'wallets': ['test_wallets.py', []],
  }
    test('release_live_' + name, find_program(command[0]), args: release_args + command[1],
      depends: [release_programs, application_testing, name == 'wallets' ? kernel_payments : []], suite: 'full',
      timeout: 1200)
  endforeach
  test('release_live_adoption', find_program('test_takeover.py'), args: release_args + ['adoption', '--live'],
    depends: [test_upgrades, kernel_vault], suite: 'full', timeout: 600)
  test('release_live_exits', find_program('test_exits.py'), args: [meson.project_build_root(), test_exits],
    depends: [dsn_tool, kernel_bank_library], suite: 'full', timeout: 600)
endif

kernel_programs = [dsn_node, dsn_listener, dsn_tool, dsn_rollup, dsn_sequencer, dsn_feeder, cluster_submit]
foreach commit : ['5b4c319', '74df9e1']
  test('release_kernel_' + commit, find_program('test_kernels.py'), args: release_args + ['--release', commit],
    depends: kernel_programs, suite: ['releases', 'ci'], timeout: 400)
endforeach
foreach commit : ['5b4c319', '74df9e1', '0c1eeabe', '1964893e', 'de3e412f']
  test('release_live_kernel_' + commit, find_program('test_kernels.py'), args: release_args + ['--release', commit, '--live'],
    depends: kernel_programs, suite: 'full', timeout: 400)
endforeach
test('release_live_payments', find_program('test_payments.py'), args: release_args, suite: 'full', timeout: 400,
  depends: [dsn_node, dsn_tool, dsn_rollup, dsn_sequencer, cluster_submit, wallets_built['payments']])
test('failed_upgrade', find_program('test_failed_upgrade.py'), args: release_args, suite: 'full', timeout: 900,
  depends: [dsn_node, dsn_tool, dsn_rollup, dsn_sequencer, cluster_submit, wallets_built['payments']])
test('release_table_cursors', find_program('test_table_cursors.py'), args: release_args, suite: ['releases', 'ci'],
  depends: [dsn_node, dsn_tool, dsn_rollup, dsn_sequencer, dsn_observer, kernel_any_state], timeout: 900)
if get_option('b_sanitize') == 'none'
  test('halts', find_program('test_halts.py'), args: release_args, suite: ['releases', 'ci'], timeout: 900,
    depends: [dsn_node, dsn_tool, dsn_rollup, dsn_sequencer, dsn_observer, bad_machine, kernel_vault, wallets_built['payments']])
  test('without_undo', find_program('test_without_undo.py'), args: release_args,
    suite: ['releases', 'full'], timeout: 900,
    depends: [dsn_node, dsn_tool, dsn_rollup, dsn_sequencer, dsn_observer, bad_machine, kernel_vault, kernel_token_library])
  foreach name, needed : {'adoption': [test_upgrades, kernel_vault], 'wrapper': [test_wrap_whole, wrapped_guest]}
    test('release_' + name, find_program('test_takeover.py'), args: release_args + name, depends: needed,
      suite: ['releases', 'ci'], timeout: 600)
  endforeach
  test('kernel_wrap_losses', test_wrap_losses, args: wrapped_guest, suite: ['kernel', 'ci'], timeout: 600)
endif
subdir('migration')
