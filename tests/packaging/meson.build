# The packages are the same in every build.
if get_option('b_sanitize') == 'none'
  test('packages', find_program('packages.py'), args: ['--build', meson.project_build_root()],
    depends: installable, suite: 'cluster', timeout: 900)
  test('roots', find_program('roots.py'), args: ['--build', meson.project_build_root()],
    depends: installable, suite: 'full', timeout: 3600)
  test('any_linux', find_program('any_linux.py'), args: ['--build', meson.project_build_root()],
    depends: cluster_programs, suite: 'full', timeout: 3600)
  test('setup', find_program('test_setup.py'), suite: 'unit', timeout: 120)
  test('chart_objects', find_program('chart_objects.py'), args: ['--build', meson.project_build_root()],
    depends: [dsn_node, dsn_tool, dsn_observer, dsn_sequencer, dsn_feeder], suite: 'cluster', timeout: 600)
  test('image', find_program('image.py'), args: ['--build', meson.project_build_root()],
    depends: installable, suite: 'cluster', timeout: 600)
endif
