# Release de3e412f's own tests, against today's programs. run.py runs many tests at once, so it has the machine to itself.
if get_option('b_sanitize') == 'none'
  test('compat_own_tests', find_program('run.py'), args: ['--build', meson.project_build_root()], suite: 'full',
    is_parallel: false, timeout: 7200)
  test('compat_own_tests_changes', find_program('test_changes.py'), args: ['--build', meson.project_build_root()],
    suite: ['compat', 'plain'])
endif
