# Clients for who builds on a network. Nothing of it is compiled: in a sanitizer build nothing would be different.
if get_option('b_sanitize') == 'none'
  foreach name : ['proofs', 'hostile', 'known_epoch']
    test('clients_' + name, find_program('test_' + name + '.py'),
      args: [meson.current_build_dir() / name], suite: ['interop', 'ci'], timeout: 600)
  endforeach
  test('clients_cases', find_program('test_cases.py'), args: [meson.project_build_root(), meson.current_build_dir() / 'cases'],
    depends: [dsn_tool, libdsn_probe], suite: ['interop', 'ci'], timeout: 600)
  test('clients_paying_once', find_program('test_paying_once.py'), suite: ['interop', 'ci'], timeout: 600)
  test('clients_js_rollup', find_program('wallets/run.py'), args: [meson.current_build_dir() / 'wallets'],
    suite: ['interop', 'ci'], timeout: 600)
  test('clients_receivers', find_program('test_receivers.py'),
    args: [meson.project_build_root(), 'Python', 'Command.test_receivers_in_hex', 'Command.test_keys',
      'Command.test_unchecked_receivers_need_the_override', 'Command.test_without_wallets_20_bytes_are_no_ethereum_address'],
    depends: dsn_tool, suite: ['interop', 'ci'], timeout: 600)
  test('clients_receivers_full', find_program('test_receivers.py'),
    args: [meson.project_build_root(), 'Command.test_receivers', 'Kernel'],
    depends: [dsn_tool, application_testing], suite: 'full', timeout: 600)
  test('clients_install', find_program('test_install.py'), args: ['--build', meson.project_build_root()],
    depends: [client_archives, dsn_node, dsn_tool, dsn_sequencer, dsn_observer], suite: ['cluster', 'ci'], timeout: 600)
  test('clients_cluster', find_program('test_cluster.py'),
    args: ['--build', meson.project_build_root(), '--packages', meson.current_build_dir() / 'cluster'],
    depends: [dsn_node, dsn_listener, dsn_tool, cluster_submit, dsn_rollup, dsn_sequencer, dsn_observer],
    suite: ['cluster', 'ci'], timeout: 600)
  test('clients_tables', find_program('tables/test_stubs.py'), args: [meson.current_build_dir() / 'tables_stubs'],
    suite: ['interop', 'ci'], timeout: 600)
  kernel_client_tables = custom_target(output: 'kernel_tables.wasm', depends: libsodium_source,
    depend_files: [kernel_sources, kernel_headers, common_format_sources, files('tables/application.c')],
    env: {'APPLICATION': meson.current_source_dir() / 'tables/application.c'},
    command: [build_kernel, '@OUTPUT@', libsodium_directory])
  test('clients_tables_live', find_program('tables/test_live.py'), args: ['--build', meson.project_build_root()],
    depends: [kernel_client_tables, dsn_node, dsn_tool, dsn_rollup, dsn_sequencer, dsn_observer],
    suite: ['cluster', 'full'], timeout: 900)
endif
test('clients_endpoints', find_program('test_endpoints.py'), args: [dsn_tool],
  suite: ['interop', 'ci'], timeout: 300)
test('clients_python_rollup', find_program('test_rollup.py'), args: [dsn_tool],
  suite: ['interop', 'ci'], timeout: 300)
