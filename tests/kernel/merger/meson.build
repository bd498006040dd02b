# The merger of `dsn kernel wrap`. ../wrap tests the wrapper's rules.
merger_guests = declare_dependency(dependencies: [rollup_host_dep, cmocka],
  link_with: static_library('merger_guests', 'guests.c', dependencies: [rollup_host_dep, cmocka]))
merger_tests = {}
foreach name : ['code', 'module', 'random', 'setup']
  merger_tests += {name: executable('test_merger_' + name, 'test_' + name + '.c', dependencies: merger_guests,
    c_args: '-DGOLDEN="' + meson.project_source_root() / 'tests/golden' + '"')}
  test('merger_' + name, merger_tests[name], env: {'TMPDIR': meson.current_build_dir()},
    suite: ['kernel', 'quick', 'sanitize'], timeout: 120)
endforeach
test('kernel_features', executable('test_kernel_features', 'test_features.c', dependencies: merger_guests),
  args: [kernel_bank, kernel_token_library, kernel_other], suite: ['kernel', 'ci', 'sanitize'])
test('merger_large', merger_tests['module'], args: '--large', suite: 'full', timeout: 600)
test('merger_random_long', merger_tests['random'], args: '100', suite: 'full', timeout: 600)
test('merger_command', find_program('command.py'), args: [dsn_tool, wat2wasm.full_path()],
  suite: ['kernel', 'ci'], timeout: 120)
