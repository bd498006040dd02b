# Interfaces, data and kernels of the releases, with today's programs: tests/releases/README.md.
release_args = ['--build', meson.project_build_root(), '--slow', cluster_slow]
release_programs = [dsn_node, dsn_signer, dsn_listener, dsn_spammer, dsn_tool, dsn_observer, dsn_rollup, dsn_sequencer,
  dsn_feeder, cluster_submit, libdsn, libdsn_kernel]
foreach name : ['data', 'surface', 'version']
  test('release_' + name, find_program('test_' + name + '.py'), args: release_args, depends: release_programs,
    suite: name == 'version' ? 'releases' : ['releases', 'plain'], timeout: 400)
endforeach
test('release_names', find_program('test_names.py'), suite: ['releases', 'plain'], timeout: 400)
test('release_burn_addresses', find_program('test_burn_addresses.py'), args: release_args, depends: application_testing,
  suite: ['releases', 'plain'], timeout: 400)

foreach commit, more : {'0c1eeabe': [], '1964893e': [], 'de3e412f': ['--clients'], '8e774df4': []}
  test('release_data_' + commit, find_program('test_data.py'), args: release_args + ['--release', commit] + more,
    depends: release_programs, suite: ['releases', 'plain'], timeout: 400)
endforeach

foreach commit, suites : {'74df9e1': ['releases', 'plain'], '0c1eeabe': 'full', '1964893e': 'full',
    'de3e412f': ['releases', 'plain']}
  test('release_lost_batches_' + commit, find_program('test_lost_batches.py'), args: release_args + ['--release', commit],
    depends: release_programs, suite: suites, timeout: 400)
endforeach

timed_payments = custom_target('timed_payments.wasm', output: 'timed_payments.wasm', depends: libsodium_source,
  depend_files: [kernel_sources, kernel_headers, common_format_sources, kernel_wallets_files,
    files('timed_payments/application.c', '../../examples/payments/application.c')],
  env: {'APPLICATION': meson.current_source_dir() / 'timed_payments/application.c'},
  command: [build_kernel, '@OUTPUT@', libsodium_directory])
stored_parts = {'dev': wrapped_guest, 'hole': [], 'posting': [], 'wallets': timed_payments, 'wrapped': wrapped_guest}
foreach commit, parts : {'1964893e': stored_parts, 'de3e412f': stored_parts + {'election': []}}
  foreach part, needed : parts
    name = commit == '1964893e' ? part : part + '_' + commit
    arguments = release_args + [part, '--release', commit]
    test('release_stored_' + name, find_program('test_stored.py'), args: arguments,
      depends: [release_programs, needed], suite: ['releases', 'plain'], timeout: 400)
    if get_option('b_sanitize') == 'none'
      test('release_live_stored_' + name, find_program('test_stored.py'), args: arguments + '--live',
        depends: [release_programs, needed], suite: 'full', timeout: 1200)
    endif
  endforeach
endforeach
foreach part, needed : stored_parts + {'copy': [], 'dal': [], 'election': [], 'epochs': [], 'false_end': [], 'migrated': [],
    'operator': [], 'signer': [], 'upgrades': []}
  test('release_stored_' + part + '_8e774df4', find_program('test_stored.py'),
    args: release_args + [part, '--release', '8e774df4'], depends: [release_programs, needed], suite: ['releases', 'plain'],
    timeout: 400)
endforeach
test('release_file_kinds', find_program('test_file_kinds.py'), suite: ['releases', 'plain'], timeout: 400)

# These build programs of a release.
if get_option('b_sanitize') == 'none'
  foreach name, command : {
    'data': ['test_data.py', ['--live']],
    'data_0c1eeabe': ['test_data.py', ['--live', '--release', '0c1eeabe']],
    'data_1964893e': ['test_data.py', ['--live', '--release', '1964893e']],
    'data_de3e412f': ['test_data.py', ['--live', '--release', 'de3e412f']],
    'wallets': ['test_wallets.py', []],
    'wallets_1964893e': ['test_wallets.py', ['--release', '1964893e']],
    'wallets_de3e412f': ['test_wallets.py', ['--release', 'de3e412f']],
    'rollups': ['test_rollups.py', []],
    'signer': ['test_signer.py', []],
    'old_signers': ['test_old_signers.py', []],
    'gaps': ['../cluster/epochs/gaps.py', ['--live']],
    'for_sale': ['../cluster/seats/for_sale.py', ['--live']],
    'journal': ['../cluster/seats/journal.py', ['--live']],
    'lane_windows': ['test_lane_windows.py', []],
    'lost_batches': ['test_lost_batches.py', ['--live', '--release', 'de3e412f']],
    'short_refs': ['../cluster/node/short_refs.py', ['--mixed']],
    'versions': ['../cluster/epochs/versions.py', ['--live']],
  }
    test('release_live_' + name, find_program(command[0]), args: release_args + command[1],
      depends: [release_programs, application_testing, libdsn_probe, drop_certificates,
        name.startswith('wallets') ? kernel_payments : []], suite: 'full', timeout: 1200)
  endforeach
  test('release_live_exits', find_program('test_exits.py'), args: [meson.project_build_root(), test_exits],
    depends: [dsn_tool, kernel_bank_library], suite: 'full', timeout: 600)
endif

foreach commit, suites : {'5b4c319': ['releases', 'plain'], '74df9e1': ['releases', 'plain'], '0c1eeabe': 'full',
    '1964893e': 'full', 'de3e412f': 'full'}
  test('release_kernel_' + commit, find_program('test_kernels.py'),
    args: ['--build', meson.project_build_root(), '--slow', cluster_slow, '--release', commit],
    depends: [dsn_node, dsn_listener, dsn_tool, dsn_rollup, dsn_sequencer, dsn_feeder, cluster_submit],
    suite: suites, timeout: 400)
endforeach
test('release_payments', find_program('test_payments.py'), args: release_args, suite: ['releases', 'full'], timeout: 400,
  depends: [dsn_node, dsn_tool, dsn_rollup, dsn_sequencer, cluster_submit, wallets_built['payments']])
test('failed_upgrade', find_program('test_failed_upgrade.py'), args: release_args, suite: 'full', timeout: 900,
  depends: [dsn_node, dsn_tool, dsn_rollup, dsn_sequencer, cluster_submit, wallets_built['payments']])
if get_option('b_sanitize') == 'none'
  halts_programs = [dsn_node, dsn_tool, dsn_rollup, dsn_sequencer, dsn_observer, bad_machine, kernel_vault,
    wallets_built['payments']]
  test('halts', find_program('test_halts.py'), args: release_args, suite: 'releases', timeout: 900, depends: halts_programs)
  test('release_live_halts', find_program('test_halts.py'), args: release_args + '--live', suite: 'full', timeout: 3600,
    depends: halts_programs)
endif
cursors_programs = [dsn_node, dsn_tool, dsn_rollup, dsn_sequencer, dsn_observer, kernel_any_state]
test('release_table_cursors', find_program('test_table_cursors.py'), args: release_args, depends: cursors_programs,
  suite: ['releases', 'plain'], timeout: 900)
if get_option('b_sanitize') == 'none'
  test('release_live_table_cursors', find_program('test_table_cursors.py'), args: release_args + '--live',
    depends: cursors_programs, suite: 'full', timeout: 3600)
endif
if get_option('b_sanitize') == 'none'
  test('without_undo', find_program('test_without_undo.py'), args: release_args, suite: 'releases', timeout: 900,
    depends: [dsn_node, dsn_tool, dsn_rollup, dsn_sequencer, dsn_observer, bad_machine, kernel_vault, kernel_token_library])
  foreach name, needed : {'vault': [test_upgrades, kernel_vault], 'adoption': [test_upgrades, kernel_vault],
      'wrapper': [test_wrap_version_1, wrapped_guest], 'wrapper_2': [test_wrap_version_2, wrapped_guest]}
    test('former_rules_' + name, find_program('test_former_rules.py'), args: [meson.project_build_root(), name],
      depends: needed, suite: 'releases', timeout: 600)
  endforeach
endif
subdir('migration')
