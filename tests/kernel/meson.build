# The kernel's tests: bytes and predictions of their own (chain, model), the host library, and a rig of both.
kernel_rig_base = static_library('kernel_rig_base', 'chain.c', 'model.c', 'native_attach.c', 'rig.c', 'scenario.c', 'slots.c',
  include_directories: root, dependencies: [rollup_host_dep, sodium])
kernel_rig = static_library('kernel_rig', 'rig_wasm.c', include_directories: root)
kernel_rig_dep = declare_dependency(link_with: [kernel_rig_base, kernel_rig],
  dependencies: [rollup_host_dep, sodium, cmocka])

# The same rig around the kernel's C code compiled natively, for the sanitizers and the fuzzer.
kernel_native_sources = ['native.c']
foreach name : ['apply', 'apps/counter', 'apps/log', 'apps/outbox', 'apps/run', 'apps/state', 'blake2b', 'bridge',
    'bundle', 'chain', 'dsn_kernel', 'handover', 'inbox', 'pages', 'settings', 'slots', 'storage', 'upgrade', 'verify',
    'exits', 'governance', 'pace', 'receivers', 'results', 'successor', 'upgrade_failure', 'withdrawal_message', 'withdrawals', 'work']
  kernel_native_sources += '../../rollup-kernel/kernel/' + name + '.c'
endforeach
kernel_native = static_library('kernel_native', kernel_native_sources, c_args: '-Dcheck_failed=kernel_check_failed',
  include_directories: root, dependencies: [common_format_dep])
kernel_native_rig_dep = declare_dependency(link_with: [kernel_rig_base, kernel_native],
  dependencies: [rollup_host_dep, sodium, cmocka])

# A kernel that only tests run: with transactions that trap, and runs as short as the test wants.
kernel_traps = custom_target('kernel_traps.wasm',
  output: 'kernel_traps.wasm',
  depends: libsodium_source,
  depend_files: [kernel_sources, kernel_headers, common_format_sources, files('trapping.c', 'budget.h')],
  env: {'KERNEL_WRAPPER': 'tests/kernel/trapping.c'},
  command: [build_kernel, '@OUTPUT@', libsodium_directory, '-DTRAPPING_LEADER=40', '-include', 'tests/kernel/budget.h'])
kernel_traps_library = custom_target('kernel_traps.so',
  output: 'kernel_traps.so',
  input: kernel_traps,
  command: [dsn_tool, 'kernel', 'compile', '--output', '@OUTPUT@', '@INPUT@'])
kernel_traps_args = ['-DTRAPPING_LEADER=40', '-DKERNEL_TRAPS="' + kernel_traps.full_path() + '"',
  '-DKERNEL_TRAPS_LIBRARY="' + kernel_traps_library.full_path() + '"']

test('kernel',
  executable('test_kernel', 'test_kernel.c', include_directories: root, dependencies: kernel_rig_dep,
    c_args: kernel_traps_args),
  depends: [kernel_traps, kernel_traps_library],
  suite: ['kernel', 'ci'], timeout: 300)

test('kernel_hostile',
  executable('test_kernel_hostile', 'test_hostile.c', include_directories: root,
    dependencies: kernel_rig_dep),
  suite: ['kernel', 'quick'], timeout: 300)

test('kernel_native',
  executable('test_kernel_native', 'test_kernel.c', include_directories: root,
    dependencies: kernel_native_rig_dep, c_args: ['-DTRAPPING_LEADER=40', '-DRIG_NATIVE']),
  suite: ['kernel', 'quick', 'sanitize'], timeout: 300)
test('kernel_native_hostile',
  executable('test_kernel_native_hostile', 'test_hostile.c', include_directories: root,
    dependencies: kernel_native_rig_dep),
  suite: ['kernel', 'quick', 'sanitize'], timeout: 300)

# Payload by slots of the data availability layer.
test('kernel_slots',
  executable('test_kernel_slots', 'test_slots.c', include_directories: root, dependencies: kernel_rig_dep,
    c_args: kernel_traps_args),
  depends: [kernel_traps, kernel_traps_library], suite: ['kernel', 'ci'], timeout: 300)
test('kernel_native_slots',
  executable('test_kernel_native_slots', 'test_slots.c', include_directories: root,
    dependencies: kernel_native_rig_dep, c_args: '-DRIG_NATIVE'),
  suite: 'full', timeout: 300)

# Settings that a quorum changes.
test('kernel_settings',
  executable('test_kernel_settings', 'test_settings.c', include_directories: root, dependencies: kernel_rig_dep),
  suite: ['kernel', 'quick'], timeout: 300)
test('kernel_native_settings',
  executable('test_kernel_native_settings', 'test_settings.c', include_directories: root,
    dependencies: kernel_native_rig_dep),
  suite: 'full', timeout: 300)

# A trap at every host call, runs of every length.
test('kernel_traps',
  executable('test_kernel_traps', 'test_traps.c', 'trap.c', include_directories: root, dependencies: kernel_rig_dep,
    c_args: kernel_traps_args),
  depends: [kernel_traps, kernel_traps_library],
  suite: ['kernel', 'ci'], timeout: 300)
test('kernel_native_traps',
  executable('test_kernel_native_traps', 'test_traps.c', 'trap.c', include_directories: root,
    dependencies: kernel_native_rig_dep, c_args: '-DRIG_NATIVE'),
  suite: ['kernel', 'quick', 'sanitize'], timeout: 300)

# A kernel that was built for an application of its own, in runs of some transactions.
kernel_own = custom_target('kernel_own.wasm',
  output: 'kernel_own.wasm',
  depends: libsodium_source,
  depend_files: [kernel_sources, kernel_headers, common_format_sources, files('application.c')],
  env: {'APPLICATION': meson.current_source_dir() / 'application.c'},
  command: [build_kernel, '@OUTPUT@', libsodium_directory, '-DWORK_RUN_MAX=15000000u'])
kernel_own_library = custom_target('kernel_own.so',
  output: 'kernel_own.so',
  input: kernel_own,
  command: [dsn_tool, 'kernel', 'compile', '--output', '@OUTPUT@', '@INPUT@'])
test('kernel_application',
  executable('test_kernel_application', 'test_application.c', 'application.c', 'trap.c', include_directories: root,
    link_with: application_testing, dependencies: kernel_rig_dep,
    c_args: ['-DKERNEL_OWN="' + kernel_own.full_path() + '"', '-DKERNEL_OWN_LIBRARY="' + kernel_own_library.full_path() + '"']),
  depends: [kernel_own, kernel_own_library],
  suite: ['kernel', 'ci'], timeout: 300)

# Adversarial messages by the million: `make kernel-flood`; some of them here.
kernel_flood = executable('kernel_flood', 'flood.c', include_directories: root, dependencies: kernel_rig_dep,
  c_args: kernel_traps_args)
kernel_native_flood = executable('kernel_native_flood', 'flood.c', include_directories: root,
  dependencies: kernel_native_rig_dep, c_args: '-DRIG_NATIVE')
test('kernel_flood', kernel_flood, args: ['--messages', '60000'],
  depends: [kernel_traps, kernel_traps_library], suite: ['kernel', 'ci'], timeout: 300)
test('kernel_native_flood', kernel_native_flood, args: ['--messages', '200000'],
  suite: ['kernel', 'quick', 'sanitize'], timeout: 300)

test('kernel_docs',
  executable('test_kernel_docs', 'test_docs.c', include_directories: root, dependencies: kernel_rig_dep,
    c_args: '-DDOCS_PAGE="' + meson.project_source_root() / 'rollup-kernel/README.md' + '"'),
  suite: ['kernel', 'quick'])

kernel_fixture = executable('kernel_fixture', 'fixture.c', include_directories: root,
  dependencies: kernel_rig_dep)
kernel_scenario = custom_target('kernel_scenario',
  output: ['scenario.json', 'cost.json', 'kernel_cost.wasm', 'reveal.wasm', 'reveal.json'],
  command: [kernel_fixture, meson.current_build_dir()])

test('kernel_binary', find_program('check_binary.sh'),
  args: [meson.current_build_dir() / 'kernel.wasm', kernel_wasm], depends: kernel_scenario, suite: ['kernel', 'quick'])

# The same inbox through another engine.
node = find_program('node', required: false)
test('kernel_node', node.found() ? node : find_program('false'),
  args: [files('run_kernel.mjs'), meson.current_build_dir()], depends: kernel_scenario, suite: ['kernel', 'ci'])

# For the tests named _3s. Every period then takes twice the levels (chain.h).
short_blocks = {'TEST_BLOCK_SECONDS': '3'}

# A kernel with a bridge: compiled, natively, and in the other engine.
kernel_bank = custom_target('kernel_bank.wasm',
  output: 'kernel_bank.wasm',
  depends: libsodium_source,
  depend_files: [kernel_sources, kernel_headers, common_format_sources, files('bank.c', 'signed_data.h')],
  env: {'APPLICATION': meson.current_source_dir() / 'bank.c'},
  command: [build_kernel, '@OUTPUT@', libsodium_directory])
kernel_bank_library = custom_target('kernel_bank.so', output: 'kernel_bank.so', input: kernel_bank, build_by_default: true,
  command: [dsn_tool, 'kernel', 'compile', '--output', '@OUTPUT@', '@INPUT@'])
kernel_bank_args = ['-DKERNEL_BANK="' + kernel_bank.full_path() + '"', '-DKERNEL_BANK_LIBRARY="' + kernel_bank_library.full_path() + '"']
bridge_tests = static_library('bridge_tests', 'test_bridge.c', 'bridge_model.c', 'trap.c', include_directories: root,
  c_args: kernel_bank_args)
bridge_native = static_library('bridge_native', kernel_native_sources, runtime_native_sources,
  '../../rollup-kernel/kernel/runtime/records.c', include_directories: root,
  c_args: ['-Dcheck_failed=kernel_check_failed', '-DAPPLICATION_OWN', '-DAPPLICATION_SANDBOX'])
test_bridge = executable('test_kernel_bridge', link_whole: bridge_tests, dependencies: kernel_rig_dep)
test('kernel_bridge', test_bridge, depends: kernel_bank_library, suite: ['kernel', 'quick'], timeout: 600)
test('kernel_bridge_3s', test_bridge, env: short_blocks, depends: kernel_bank_library,
  suite: ['kernel', 'ci'], timeout: 600)
test('kernel_native_bridge',
  executable('test_kernel_native_bridge', 'bank.c', include_directories: root, c_args: '-Dcheck_failed=native_trap',
    link_whole: bridge_tests, link_with: [kernel_rig_base, bridge_native], dependencies: [rollup_host_dep, sodium, cmocka]),
  depends: kernel_bank_library, suite: 'full', timeout: 600)
test_refunds = executable('test_kernel_refunds', 'test_refunds.c', 'bridge_model.c', c_args: kernel_bank_args,
  dependencies: kernel_rig_dep)
test('kernel_refunds', test_refunds, depends: kernel_bank_library, suite: ['kernel', 'quick'], timeout: 120)
test('kernel_refunds_3s', test_refunds, env: short_blocks, depends: kernel_bank_library,
  suite: ['kernel', 'ci'], timeout: 120)
bridge_scenario = custom_target('bridge_scenario', output: 'bridge.json', depends: kernel_bank_library, build_by_default: true,
  command: [test_bridge, '@OUTPUT@'])
test('kernel_node_bridge', node.found() ? node : find_program('false'),
  args: [files('run_kernel.mjs'), meson.current_build_dir(), 'bridge.json'], depends: bridge_scenario,
  suite: ['kernel', 'ci'], timeout: 300)

# Wallet calls, outcomes, fees and the limits of an application.
kernel_calls = custom_target('kernel_calls.wasm',
  output: 'kernel_calls.wasm',
  depends: libsodium_source,
  depend_files: [kernel_sources, kernel_headers, common_format_sources, kernel_wallets_files, files('calls_application.c')],
  env: {'APPLICATION': meson.current_source_dir() / 'calls_application.c', 'STEP_LIMIT': '20000000'},
  command: [build_kernel, '@OUTPUT@', libsodium_directory])
kernel_calls_library = custom_target('kernel_calls.so', output: 'kernel_calls.so', input: kernel_calls, build_by_default: true,
  command: [dsn_tool, 'kernel', 'compile', '--output', '@OUTPUT@', '@INPUT@'])
kernel_calls_args = ['-DKERNEL_CALLS="' + kernel_calls.full_path() + '"',
  '-DKERNEL_CALLS_LIBRARY="' + kernel_calls_library.full_path() + '"']
test('kernel_calls',
  executable('test_kernel_calls', 'test_calls.c', 'calls_rig.c', 'bridge_model.c', 'trap.c', dependencies: kernel_rig_dep,
    c_args: [kernel_calls_args,
      '-DGOLDEN_RESULTS="' + meson.project_source_root() / 'tests/golden/results_v4.bin' + '"',
      '-DGOLDEN_CALLS="' + meson.project_source_root() / 'tests/golden/calls_v1.bin' + '"']),
  depends: kernel_calls_library, suite: ['kernel', 'quick'], timeout: 600)
test('kernel_call_versions',
  executable('test_kernel_call_versions', 'test_call_versions.c', 'calls_rig.c', 'bridge_model.c', 'trap.c',
    dependencies: kernel_rig_dep, c_args: kernel_calls_args),
  depends: kernel_calls_library, suite: ['kernel', 'quick'], timeout: 120)

# Timers, in runs and levels as short as the test wants.
kernel_timers = custom_target('kernel_timers.wasm',
  output: 'kernel_timers.wasm',
  depends: libsodium_source,
  depend_files: [kernel_sources, kernel_headers, common_format_sources, files('timers_application.c', 'timers_script.h', 'budget.h')],
  env: {'APPLICATION': meson.current_source_dir() / 'timers_application.c', 'STEP_LIMIT': '20000000'},
  command: [build_kernel, '@OUTPUT@', libsodium_directory, '-include', 'tests/kernel/budget.h'])
kernel_timers_library = custom_target('kernel_timers.so', output: 'kernel_timers.so', input: kernel_timers,
  command: [dsn_tool, 'kernel', 'compile', '--output', '@OUTPUT@', '@INPUT@'])
test_timers = executable('test_kernel_timers', 'test_timers.c', 'timers_application.c', 'timers_model.c', 'bridge_model.c', 'trap.c',
  link_with: application_testing, dependencies: kernel_rig_dep,
  c_args: ['-DKERNEL_TIMERS="' + kernel_timers.full_path() + '"', '-DKERNEL_TIMERS_LIBRARY="' + kernel_timers_library.full_path() + '"',
    '-DGOLDEN_TIMERS="' + meson.project_source_root() / 'tests/golden/timers_v1.bin' + '"'])
test('kernel_timers', test_timers, depends: kernel_timers_library, suite: ['kernel', 'ci'], timeout: 300)
test('kernel_timers_long', test_timers, args: '300', depends: kernel_timers_library, suite: 'full', timeout: 900)

# The end of an epoch.
kernel_other = custom_target('kernel_other.wasm',
  output: 'kernel_other.wasm',
  depends: libsodium_source,
  depend_files: [kernel_sources, kernel_headers, common_format_sources, files('library.c')],
  env: {'KERNEL': meson.current_source_dir() / 'library.c'},
  command: [build_kernel, '@OUTPUT@', libsodium_directory])
kernel_other_library = custom_target('kernel_other.so', output: 'kernel_other.so', input: kernel_other, build_by_default: true,
  command: [dsn_tool, 'kernel', 'compile', '--output', '@OUTPUT@', '@INPUT@'])
border = static_library('border', 'border.c', 'changes.c', 'bridge_model.c', 'trap.c', include_directories: root, c_args: kernel_bank_args)
foreach name : ['bundle', 'founders', 'handover', 'namespace', 'upgrade']
  foreach prefix, rig : {'kernel_': kernel_rig_dep, 'kernel_native_': kernel_native_rig_dep}
    program = executable('test_' + prefix + name, 'test_' + name + '.c', include_directories: root, link_whole: border,
      dependencies: rig,
      c_args: ['-DKERNEL_OTHER="' + kernel_other.full_path() + '"', '-DKERNEL_OTHER_LIBRARY="' + kernel_other_library.full_path() + '"',
        '-DGOLDEN_SEAT_TERMS="' + meson.project_source_root() / 'tests/golden/seat_terms_v3.bin' + '"',
        '-DGOLDEN_CONFIG="' + meson.project_source_root() / 'tests/golden/kernel_config_v2.bin' + '"'])
    test(prefix + name, program, depends: [kernel_bank_library, kernel_other_library],
      suite: prefix == 'kernel_' ? ['kernel', 'quick'] : 'full', timeout: 300)
    if prefix + name == 'kernel_founders'
      test('kernel_founders_long', program, args: '600', depends: kernel_bank_library, suite: 'full', timeout: 900)
    endif
    if prefix + name == 'kernel_upgrade'
      test('kernel_upgrade_3s', program, env: short_blocks, depends: [kernel_bank_library, kernel_other_library], suite: 'full',
        timeout: 300)
    endif
  endforeach
endforeach

test_exits = executable('test_kernel_exits', 'test_exits.c', link_whole: border, dependencies: kernel_rig_dep,
  c_args: kernel_bank_args)
test('kernel_exits', test_exits, depends: kernel_bank_library, suite: ['kernel', 'quick'], timeout: 300)
test('kernel_exits_3s', test_exits, env: short_blocks, depends: kernel_bank_library,
  suite: ['kernel', 'ci'], timeout: 300)

test('kernel_account_kinds', executable('test_kernel_account_kinds', 'test_account_kinds.c', link_whole: border,
    dependencies: kernel_rig_dep, c_args: '-DGOLDEN_KINDS="' + meson.project_source_root() / 'tests/golden/account_kinds_v1.bin' + '"'),
  depends: kernel_bank_library, suite: ['kernel', 'quick'], timeout: 600)

# An upgrade that changes the layout of the state.
kernel_migration = custom_target('kernel_migration.wasm',
  output: 'kernel_migration.wasm',
  depends: libsodium_source,
  depend_files: [kernel_sources, kernel_headers, common_format_sources,
    files('migration_application.c', 'migration_application.h', 'budget.h')],
  env: {'APPLICATION': meson.current_source_dir() / 'migration_application.c', 'STEP_LIMIT': '20000000'},
  command: [build_kernel, '@OUTPUT@', libsodium_directory, '-include', 'tests/kernel/budget.h'])
kernel_migration_library = custom_target('kernel_migration.so', output: 'kernel_migration.so', input: kernel_migration,
  command: [dsn_tool, 'kernel', 'compile', '--output', '@OUTPUT@', '@INPUT@'])
test('kernel_migration',
  executable('test_kernel_migration', 'test_migration.c', link_whole: border, dependencies: [kernel_rig_dep, sequencer_dep],
    c_args: ['-DKERNEL_MIGRATION="' + kernel_migration.full_path() + '"',
      '-DKERNEL_MIGRATION_LIBRARY="' + kernel_migration_library.full_path() + '"',
      '-DGOLDEN_LAYOUT="' + meson.project_source_root() / 'tests/golden/layout_v1.bin' + '"']),
  depends: [kernel_bank_library, kernel_migration_library], suite: ['kernel', 'ci'], timeout: 300)
test('kernel_migration_helpers',
  executable('test_kernel_migration_helpers', 'test_migration_helpers.c', 'migration_application.c', include_directories: root,
    link_with: application_testing, dependencies: [sodium, cmocka]),
  suite: ['kernel', 'quick', 'sanitize'])

# FA2 tokens and tickets.
kernel_token_library = custom_target('kernel_token_library.wasm',
  output: 'kernel_token_library.wasm',
  depends: libsodium_source,
  depend_files: [kernel_sources, kernel_headers, common_format_sources, files('token_library.c')],
  env: {'KERNEL': meson.current_source_dir() / 'token_library.c'},
  command: [build_kernel, '@OUTPUT@', libsodium_directory, '-DAPPLICATION_OWN'])
kernel_upgrading_library = custom_target(output: 'kernel_upgrading_library.wasm', depends: libsodium_source,
  depend_files: [kernel_sources, kernel_headers, common_format_sources, files('token_library.c')],
  env: {'KERNEL': meson.current_source_dir() / 'token_library.c'},
  command: [build_kernel, '@OUTPUT@', libsodium_directory, '-DAPPLICATION_OWN', '-DALLOWS_UPGRADES'])
kernel_token_compiled = custom_target('kernel_token_library.so', output: 'kernel_token_library.so', input: kernel_token_library,
  build_by_default: true, command: [dsn_tool, 'kernel', 'compile', '--output', '@OUTPUT@', '@INPUT@'])
test('kernel_tokens',
  executable('test_kernel_tokens', 'test_tokens.c', 'calls_rig.c', 'bridge_model.c', 'trap.c',
    '../../rollup-kernel/kernel/withdrawal_message.c', dependencies: kernel_rig_dep,
    c_args: [kernel_calls_args, kernel_bank_args, '-DKERNEL_OTHER="' + kernel_token_library.full_path() + '"',
      '-DKERNEL_OTHER_LIBRARY="' + kernel_token_compiled.full_path() + '"',
      '-DGOLDEN_MESSAGE="' + meson.project_source_root() / 'tests/golden/outbox_tokens_v1.bin' + '"']),
  depends: [kernel_calls_library, kernel_bank_library, kernel_token_compiled], suite: ['kernel', 'ci'], timeout: 600)

# Small kernels for the machine around kernels.
wat2wasm = find_program('wat2wasm')
wat_args = []
wat_kernels = []
foreach name : ['commands', 'refused_float', 'refused_import', 'refused_no_run', 'refused_no_start']
  wat_kernel = custom_target(name + '.wasm', output: name + '.wasm', input: name + '.wat',
    command: [wat2wasm, '@INPUT@', '-o', '@OUTPUT@'])
  wat_kernels += wat_kernel
  wat_args += '-DKERNEL_' + name.replace('refused_', '').to_upper() + '="' + wat_kernel.full_path() + '"'
endforeach

# The local rollup node through its RPC, killed and restarted on the way.
test('rollup_rpc', node.found() ? node : find_program('false'),
  args: [files('rpc.mjs'), dsn_rollup, meson.current_build_dir()], depends: [kernel_scenario, wat_kernels],
  suite: ['kernel', 'ci', 'sanitize'], timeout: 120)

# ninja kernel-cost: instructions per bundle, page and transaction.
kernel_counted = custom_target('kernel_counted.wasm',
  output: 'kernel_counted.wasm',
  input: kernel_wasm,
  command: [find_program('cost.py'), '@INPUT@', '@OUTPUT@'])
run_target('kernel-cost', depends: [kernel_scenario, kernel_counted],
  command: [node.found() ? node : find_program('false'), files('cost.mjs'), meson.current_build_dir(), kernel_counted])

# The limits on the work of runs and levels, in counted instructions.
kernel_limits = custom_target('kernel_limits.wasm',
  output: 'kernel_limits.wasm',
  depends: libsodium_source,
  depend_files: [kernel_sources, kernel_headers, common_format_sources, files('cost_application.c', 'signed_data.h')],
  env: {'APPLICATION': meson.current_source_dir() / 'cost_application.c'},
  command: [build_kernel, '@OUTPUT@', libsodium_directory])
kernel_limits_counted = custom_target('kernel_limits_counted.wasm', output: 'kernel_limits_counted.wasm',
  input: kernel_limits, depends: kernel_counted, build_by_default: true,
  command: [find_program('cost.py'), '@INPUT@', '@OUTPUT@'])
if get_option('b_sanitize') == 'none' # it runs no native code
  test('kernel_work_limits', node.found() ? node : find_program('false'),
    args: [files('cost_limits.mjs'), kernel_counted, kernel_limits_counted], suite: ['kernel', 'ci'], timeout: 600)
endif

# The kernel's own crypto, compiled natively under other names.
kernel_crypto_native = static_library('kernel_crypto_native',
  '../../rollup-kernel/kernel/blake2b.c', '../../rollup-kernel/kernel/sha512.c',
  '../../rollup-kernel/kernel/scalar.c',
  include_directories: [root, include_directories(sodium.get_variable('includedir') / 'sodium')], dependencies: sodium,
  c_args: ['-Dcrypto_hash_sha512_init=kernel_sha512_init', '-Dcrypto_hash_sha512_update=kernel_sha512_update',
           '-Dcrypto_hash_sha512_final=kernel_sha512_final', '-Dsc25519_reduce=kernel_sc25519_reduce'])
test('kernel_crypto',
  executable('test_kernel_crypto', 'test_crypto.c', include_directories: root,
    link_with: kernel_crypto_native, dependencies: kernel_rig_dep),
  suite: ['kernel', 'quick', 'sanitize'])

subdir('inbox_rules')
subdir('merger')
subdir('tables')
subdir('upgrades')
subdir('wallets')
subdir('wrap')
subdir('examples')

test('inbox_recordings', find_program('inbox_rules/test_recordings.py'), args: ['--build', meson.project_build_root()],
  env: {'PYTHONPATH': meson.project_source_root()}, depends: [inbox_recording_tools, wrap_compare],
  suite: ['kernel', 'ci', 'sanitize'], timeout: 300)

# The money of examples/payments.
kernel_payments_library = custom_target('kernel_payments.so', output: 'kernel_payments.so', input: wallets_built['payments'],
  command: [dsn_tool, 'kernel', 'compile', '--output', '@OUTPUT@', '@INPUT@'])
test_conservation = executable('test_kernel_conservation', 'test_conservation.c', 'calls_rig.c', link_whole: border,
  dependencies: kernel_rig_dep, c_args: kernel_calls_args)
foreach name, run : {'kernel_conservation': [['kernel', 'ci'], '4'], 'kernel_conservation_long': ['full', '100']}
  test(name, test_conservation, args: [wallets_built['payments'], kernel_payments_library, run[1]], suite: run[0], timeout: 600)
endforeach
test('kernel_prices',
  executable('test_kernel_prices', 'test_prices.c', '../../examples/payments/application.c', include_directories: root,
    link_with: application_testing, dependencies: [sodium, cmocka]),
  suite: ['kernel', 'quick', 'sanitize'])

test('durable',
  executable('test_durable', 'test_durable.c', include_directories: root, dependencies: kernel_rig_dep),
  suite: ['kernel', 'quick', 'sanitize'])

test('rollup_parts',
  executable('test_rollup', 'test_rollup.c', include_directories: root,
    dependencies: [kernel_rig_dep, rollup_node_dep]),
  suite: ['kernel', 'quick', 'sanitize'])

test('rollup_preimages',
  executable('test_preimages', 'test_preimages.c', include_directories: root,
    dependencies: [rollup_node_dep, cmocka]),
  suite: ['kernel', 'quick', 'sanitize'])

test('rollup_dal',
  executable('test_dal', 'test_dal.c', include_directories: root, dependencies: [rollup_node_dep, cmocka]),
  suite: ['kernel', 'quick', 'sanitize'])

test('rollup_ledger',
  executable('test_ledger', 'test_ledger.c', include_directories: root, dependencies: [rollup_node_dep, cmocka],
    c_args: '-DGOLDEN="' + meson.project_source_root() / 'tests/golden' + '"'),
  suite: ['kernel', 'quick', 'sanitize'])

test('rollup_faults',
  executable('test_faults', 'test_faults.c', include_directories: root,
    dependencies: [rollup_node_dep, cmocka]),
  suite: ['kernel', 'quick', 'sanitize'])

# The machine around kernels.
test('kernel_host',
  executable('test_kernel_host', 'test_host.c', include_directories: root, dependencies: kernel_rig_dep,
    c_args: [wat_args, '-DKERNEL_CACHE="' + meson.current_build_dir() / 'kernels' + '"']),
  depends: wat_kernels,
  env: {'TMPDIR': meson.current_build_dir()},
  suite: ['kernel', 'quick', 'sanitize'], timeout: 120)

test('kernel_host_calls',
  executable('test_kernel_host_calls', 'test_host_calls.c', include_directories: root, dependencies: [rollup_host_dep, cmocka]),
  suite: ['kernel', 'quick', 'sanitize'])

# The engine: what it refuses, its limits and its cache.
test_engine = executable('test_kernel_engine', 'test_engine.c', include_directories: root, dependencies: [rollup_host_dep, cmocka])
test('kernel_engine', test_engine, suite: ['kernel', 'quick', 'sanitize'], timeout: 120)
test('kernel_engine_hardened', test_engine, args: '--no-generated-code',
  suite: ['kernel', 'ci', 'sanitize'], timeout: 120)
test('kernel_engine_slow', test_engine, args: '--slow', suite: 'full', timeout: 600)
test('kernel_code_size', executable('test_kernel_code_size', 'test_code_size.c', include_directories: root,
  link_args: '-Wl,--wrap=wasmtime_module_image_range', dependencies: [rollup_host_dep, cmocka]),
  suite: ['kernel', 'quick', 'sanitize'])
test('wasmtime_api', find_program('check_wasmtime_api.sh'), suite: 'full', timeout: 300)
executable('bench_engine', 'bench_engine.c', include_directories: root, dependencies: kernel_rig_dep, build_by_default: false)

executable('inbox_corpus', 'inbox_corpus.c', include_directories: root, dependencies: kernel_rig_dep,
  build_by_default: false)

test('kernel_lowering', find_program('check_lowering.sh'), args: libsodium_directory, depends: libsodium_source,
  suite: ['kernel', 'ci', 'sanitize'], timeout: 300)

# The same sources give the same bytes, wherever they are built.
test('kernel_reproducible', find_program('check_reproducible.sh'),
  args: [kernel_wasm, files('../../scripts/build_kernel.sh'), libsodium_directory],
  suite: ['kernel', 'ci'], timeout: 120)
