# The checks that need no Octez program. `make test-octez` runs the others.
test('octez_parsers',
  executable('test_parsers', 'test_parsers.c', c_args: '-DEXCHANGES="' + meson.current_source_dir() / 'exchanges.jsonl' + '"',
    include_directories: root, dependencies: [sequencer_dep, cmocka]),
  suite: ['unit', 'quick', 'sanitize'])
foreach name : ['missing', 'recorded']
  test('octez_' + name, find_program('test_' + name + '.py'),
    args: ['--build', meson.project_build_root(), '--slow', sequencer_slow],
    env: {'PYTHONPATH': meson.project_source_root()},
    depends: [dsn_sequencer, dsn_rollup, dsn_tool, kernel_bank], suite: ['cluster', 'ci', 'sanitize'], timeout: 300)
endforeach
