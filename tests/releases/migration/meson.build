# Node stores, saved streams and mock sequencer state of release 5b4c319: consensus/migration/README.md.
kill_at_writes = shared_library('kill_at_writes', 'kill_at_writes.c', include_directories: root,
  dependencies: [common_dep, meson.get_compiler('c').find_library('dl', required: false)])
migration_programs = [dsn_node, dsn_listener, dsn_tool, dsn_observer, dsn_sequencer, dsn_rollup, cluster_submit, kill_at_writes]
migration_args = ['--build', meson.project_build_root(), '--slow', cluster_slow]
foreach part : ['crashed', 'killed', 'idle', 'lost', 'files']
  test('migration_' + part, find_program('test_golden.py'), args: migration_args + [part],
    depends: migration_programs,
    suite: part in ['crashed', 'killed'] ? ['releases', 'ci'] : ['releases', 'ci', 'sanitize'], timeout: 400)
endforeach
if get_option('b_sanitize') == 'none'
  test('migration_live_restored', find_program('test_restored.py'), args: migration_args, depends: migration_programs,
    suite: 'full', timeout: 1800)
endif
