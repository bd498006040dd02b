# The observer's page, as visitors use it. Another browser than the build's own is none: the sanitizers would only slow the rest.
if get_option('b_sanitize') == 'none'
  test('browser_page', find_program('page.py'), args: ['--build', meson.project_build_root()],
    depends: [dsn_node, dsn_tool, cluster_submit, dsn_rollup, dsn_sequencer, dsn_observer], suite: 'cluster', timeout: 900)
  test('browser_handover', find_program('handover.py'), args: ['--build', meson.project_build_root()],
    depends: [dsn_node, dsn_tool, cluster_submit, dsn_observer], suite: 'cluster', timeout: 400)
  test('browser_explorer', find_program('explorer.py'), args: ['--build', meson.project_build_root()],
    depends: [dsn_node, dsn_tool, dsn_observer], suite: 'cluster', timeout: 400)
endif
