# Wallet payments from end to end, with the application of examples/payments.
kernel_payments = custom_target('kernel_payments.wasm',
  output: 'kernel_payments.wasm',
  depends: libsodium_source,
  depend_files: [kernel_sources, kernel_headers, common_format_sources, kernel_wallets_files,
    files('application.c', '../../examples/payments/application.c')],
  env: {'APPLICATION': meson.current_source_dir() / 'application.c', 'WALLETS': 'tz1 tz2 tz3 ethereum',
    'STEP_LIMIT': '20000000'},
  command: [build_kernel, '@OUTPUT@', libsodium_directory])
payments_programs = [kernel_payments, dsn_node, dsn_tool, dsn_rollup, dsn_sequencer, dsn_observer]
payments_args = ['--build', meson.project_build_root(), '--slow', cluster_slow]

test('verified',
  executable('test_verified', '../unit/sequencer/ahead/test_verified.c', include_directories: root,
    dependencies: [sequencer_dep, kernel_rig_dep, cmocka]),
  args: [wallets_vectors, kernel_payments], suite: ['kernel', 'ci', 'sanitize'], timeout: 300)

test('payments_flow', find_program('flow.py'), args: payments_args, depends: payments_programs,
  suite: ['cluster', 'ci', 'sanitize'], timeout: 600)
test('payments_seeded', find_program('seeded.py'), args: payments_args + ['--payments', '1000', '--kills-only'],
  depends: payments_programs, suite: 'full', timeout: 900)
test('payments_seeded_full', find_program('seeded.py'), args: payments_args, depends: payments_programs,
  suite: 'full', timeout: 3600)
test('cluster_junk', find_program('../cluster/observer/junk.py'), args: payments_args,
  depends: [payments_programs, cluster_submit, wrapped_guest], suite: ['cluster', 'ci'], timeout: 600)
test('cluster_junk_long', find_program('../cluster/observer/junk.py'), args: payments_args + ['--seconds', '300'],
  depends: [payments_programs, cluster_submit, wrapped_guest], suite: 'full', timeout: 1800)
test('payments_calls', find_program('calls.py'), args: payments_args, depends: [payments_programs, wrong_clock],
  suite: ['cluster', 'ci'], timeout: 900)
