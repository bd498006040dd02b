# Ordered tables, and the ids of calls in their pages.
tables_native = static_library('tables_native', 'model.c', 'native.c', '../../../rollup-kernel/host/durable_table.c',
  include_directories: root)
tables_native_dep = declare_dependency(include_directories: root, link_with: [tables_native, application_testing],
  dependencies: [sodium, cmocka],
  link_args: '-Wl,--wrap=store_read,--wrap=store_write,--wrap=store_has,--wrap=store_create')

test('tables_format',
  executable('test_tables_format', 'test_format.c', '../../../rollup-kernel/host/durable_table.c', include_directories: root,
    link_with: application_testing, dependencies: [sodium, cmocka]),
  args: files('../../golden/tables_v1.bin'), suite: ['kernel', 'quick', 'sanitize'])

test_tables_model = executable('test_tables_model', 'test_model.c', 'application.c', '../../../rollup-kernel/kernel/tables/cache.c',
  c_args: '-DTABLES_SMALL_CACHE', dependencies: tables_native_dep)
test('tables_model', test_tables_model, suite: ['kernel', 'quick', 'sanitize'], timeout: 300)
test('tables_model_long', test_tables_model, args: '40', suite: 'full', timeout: 600)

test_tables_cost = executable('test_tables_cost', 'test_cost.c', 'application.c', dependencies: tables_native_dep)
test('tables_cost', test_tables_cost, args: ['20000', '5000', '500'], suite: ['kernel', 'quick'], timeout: 300)
test('tables_cost_million', test_tables_cost, args: ['1000000', '50000', '630'], suite: 'full', timeout: 600)

kernel_tables = custom_target('kernel_tables.wasm',
  output: 'kernel_tables.wasm',
  depends: libsodium_source,
  depend_files: [kernel_sources, kernel_headers, common_format_sources, files('application.c', 'script.h')],
  env: {'APPLICATION': meson.current_source_dir() / 'application.c'},
  command: [build_kernel, '@OUTPUT@', libsodium_directory, '-DTABLES_SMALL_CACHE', '-DWORK_RUN_MAX=100000000u'])
kernel_tables_library = custom_target('kernel_tables.so', output: 'kernel_tables.so', input: kernel_tables, build_by_default: true,
  command: [dsn_tool, 'kernel', 'compile', '--output', '@OUTPUT@', '@INPUT@'])
test_tables_kernel = executable('test_tables_kernel', 'test_kernel.c', 'model.c', '../calls_rig.c', '../bridge_model.c',
  dependencies: [kernel_rig_dep, sequencer_dep],
  c_args: ['-DKERNEL_CALLS="' + kernel_tables.full_path() + '"', '-DKERNEL_CALLS_LIBRARY="' + kernel_tables_library.full_path() + '"',
    '-DKERNEL_EARLIER="' + kernel_calls.full_path() + '"', '-DKERNEL_EARLIER_LIBRARY="' + kernel_calls_library.full_path() + '"'])
foreach name, run : {'tables_kernel': [['kernel', 'ci', 'sanitize'], '1'], 'tables_kernel_long': ['full', '20']}
  test(name, test_tables_kernel, args: run[1], depends: [kernel_tables_library, kernel_calls_library], suite: run[0], timeout: 600)
endforeach

test_tables_changes = executable('test_tables_changes', 'test_changes.c', dependencies: [kernel_rig_dep, sequencer_dep],
  c_args: ['-DKERNEL_TABLES="' + kernel_tables.full_path() + '"', '-DKERNEL_TABLES_LIBRARY="' + kernel_tables_library.full_path() + '"'])
foreach name, run : {'tables_changes': [['kernel', 'ci', 'sanitize'], '1'], 'tables_changes_long': ['full', '20']}
  test(name, test_tables_changes, args: run[1], depends: kernel_tables_library, suite: run[0], timeout: 600)
endforeach
