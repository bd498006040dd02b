# The packages are the same in every build.
if get_option('b_sanitize') == 'none'
  test('packages', find_program('packages.py'), args: ['--build', meson.project_build_root()],
    depends: [libdsn, kernel_wasm, dsn_node, dsn_signer, dsn_listener, dsn_spammer, dsn_tool, dsn_rollup, dsn_sequencer, dsn_feeder, dsn_observer],
    suite: 'cluster', timeout: 300)
  test('chart', find_program('chart.py'), args: ['--build', meson.project_build_root()],
    depends: [dsn_node, dsn_tool], suite: 'cluster', timeout: 400)
  test('image', find_program('image.py'), args: ['--build', meson.project_build_root()],
    depends: [dsn_node, dsn_tool], suite: 'cluster', timeout: 400)
endif
