# The observer's page, as visitors use it. Another browser than the build's own is none: the sanitizers would only slow the rest.
if get_option('b_sanitize') == 'none'
  test('browser_page', find_program('page.py'), args: ['--build', meson.project_build_root()],
    depends: [dsn_node, dsn_tool, cluster_submit, dsn_rollup, dsn_sequencer, dsn_observer],
    suite: ['cluster', 'ci'], timeout: 900)
  test('browser_manual', find_program('manual.py'), args: ['--build', meson.project_build_root()],
    suite: ['cluster', 'full'], timeout: 400)
  test('browser_namespace', find_program('namespace.py'), args: ['--build', meson.project_build_root()],
    depends: [dsn_node, dsn_tool, cluster_submit, dsn_observer], suite: 'full', timeout: 400)
  test('browser_handover', find_program('handover.py'), args: ['--build', meson.project_build_root()],
    depends: [dsn_node, dsn_tool, cluster_submit, dsn_observer], suite: 'full', timeout: 400)
  test('browser_balanced', find_program('balanced.py'), args: ['--build', meson.project_build_root()],
    depends: [dsn_node, dsn_tool, dsn_observer], suite: 'full', timeout: 400)
  test('browser_explorer', find_program('explorer.py'), args: ['--build', meson.project_build_root()],
    depends: [dsn_node, dsn_tool, dsn_observer], suite: ['cluster', 'ci'], timeout: 400)
  test('browser_explorer_outages', find_program('explorer_outages.py'),
    args: ['--build', meson.project_build_root(), '--kernel', kernel_own.full_path()],
    depends: [kernel_own, dsn_node, dsn_tool, dsn_rollup, dsn_sequencer, dsn_observer],
    suite: ['cluster', 'ci', 'waits'], timeout: 900)
  test('browser_seats', find_program('seats.py'), args: ['--build', meson.project_build_root()],
    depends: [dsn_tool, dsn_observer], suite: 'full', timeout: 400)
  test('browser_wrapped', find_program('wrapped.py'), args: ['--build', meson.project_build_root()],
    depends: [dsn_node, dsn_tool, dsn_rollup, dsn_sequencer, dsn_observer, wrapped_guest], suite: 'full', timeout: 400)
endif

if get_option('b_sanitize') == 'none'
  payments_application = meson.project_source_root() / 'examples/payments/application.c'
  kernel_payments_page = custom_target(output: 'kernel_payments.wasm', depends: libsodium_source,
    depend_files: [kernel_sources, kernel_headers, common_format_sources, kernel_wallets_files, payments_application],
    env: {'APPLICATION': payments_application, 'WALLETS': 'tz1 tz2 tz3 ethereum'},
    command: [build_kernel, '@OUTPUT@', libsodium_directory])
  test('browser_payments', find_program('payments.py'),
    args: ['--build', meson.project_build_root(), '--kernel', kernel_payments_page.full_path()],
    depends: [kernel_payments_page, dsn_node, dsn_tool, dsn_sequencer, dsn_observer],
    suite: ['cluster', 'ci'], timeout: 900)
  test('browser_outages', find_program('outages.py'),
    args: ['--build', meson.project_build_root(), '--kernel', kernel_payments_page.full_path()],
    depends: [kernel_payments_page, dsn_node, dsn_tool, dsn_rollup, dsn_sequencer, dsn_observer],
    suite: ['cluster', 'ci'], timeout: 1800)
  test('browser_ledger', find_program('ledger.py'),
    args: ['--build', meson.project_build_root(), '--kernel', kernel_payments_page.full_path()],
    depends: [kernel_payments_page, dsn_node, dsn_tool, dsn_rollup, dsn_sequencer, dsn_observer],
    suite: ['cluster', 'full'], timeout: 400)
  test('browser_connect', find_program('connect.py'),
    args: ['--build', meson.project_build_root(), '--kernel', kernel_payments_page.full_path()],
    depends: [kernel_payments_page, dsn_node, dsn_tool, dsn_sequencer, dsn_observer], suite: 'full', timeout: 900)
endif
