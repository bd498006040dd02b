# The packages are the same in every build.
if get_option('b_sanitize') == 'none'
  test('packages', find_program('packages.py'), args: ['--build', meson.project_build_root()],
    depends: installable, suite: ['cluster', 'ci'], timeout: 900)
  test('roots', find_program('roots.py'), args: ['--build', meson.project_build_root()],
    depends: installable, suite: 'full', timeout: 3600)
  test('any_linux', find_program('any_linux.py'), args: ['--build', meson.project_build_root()],
    depends: cluster_programs, suite: 'full', timeout: 3600)
  if get_option('optimization') != '0'
    test('hardening', find_program('hardening.py'), suite: ['unit', 'quick'],
      args: [dsn_tool, dsn_node, dsn_signer, dsn_sequencer, dsn_feeder, dsn_observer, dsn_rollup, dsn_listener, dsn_spammer, libdsn])
  endif
  test('script_paths', find_program('test_paths.py'), suite: ['unit', 'ci'])
  test('setup', find_program('test_setup.py'), suite: ['unit', 'quick'], timeout: 120)
  test('chart_objects', find_program('chart_objects.py'), args: ['--build', meson.project_build_root()],
    depends: [dsn_node, dsn_tool, dsn_observer, dsn_sequencer, dsn_feeder], suite: ['cluster', 'ci'], timeout: 600)
  test('image', find_program('image.py'), args: ['--build', meson.project_build_root()],
    depends: installable, suite: ['cluster', 'ci'], timeout: 600)
endif
