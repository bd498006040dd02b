# Pages that hold what programs print: docs_blocks.py compares, and with --write updates them.
docs_blocks = find_program('../../scripts/check/docs_blocks.py')
protocol_examples = executable('protocol_examples', 'protocol_examples.c', include_directories: root,
  dependencies: [consensus_core_dep, consensus_order_dep, consensus_mesh_dep, consensus_api_dep, common_dep])
docs_example = 'example=' + protocol_examples.full_path()
docs_protocol = [meson.project_source_root() / 'docs/reference/grpc.md', docs_example]
foreach page : ['docs/spec/vectors.md', 'docs/spec/certification.md', 'docs/spec/ordering.md',
    'docs/reference/configuration.md']
  docs_protocol += ['--', meson.project_source_root() / page, docs_example]
endforeach
docs_operations = [meson.project_source_root() / 'docs/reference/flags.md',
  'node=' + dsn_node.full_path() + ',--help-markdown',
  'signer=' + dsn_signer.full_path() + ',--help-markdown',
  'sequencer=' + dsn_sequencer.full_path() + ',--help-markdown',
  'feeder=' + dsn_feeder.full_path() + ',--help-markdown',
  'observer=' + dsn_observer.full_path() + ',--help-markdown',
  'listener=' + dsn_listener.full_path() + ',--help-markdown',
  'spammer=' + dsn_spammer.full_path() + ',--help-markdown',
  '--', meson.project_source_root() / 'docs/reference/local-rollup.md', 'rollup=' + dsn_rollup.full_path() + ',--help-markdown']
docs_programs = [protocol_examples, dsn_node, dsn_signer, dsn_sequencer, dsn_feeder, dsn_observer, dsn_rollup, dsn_listener, dsn_spammer]
docs_build = [meson.project_source_root() / 'docs/build/rollup.md',
  'start=' + find_program('cat').full_path() + ',' + meson.project_source_root() / 'examples/start/application.c']
test('docs_protocol', docs_blocks,
  suite: ['golden', 'ci', 'sanitize'], timeout: 120, depends: protocol_examples, args: docs_protocol)
test('docs_operations', docs_blocks,
  suite: ['golden', 'ci', 'sanitize'], timeout: 120, depends: docs_programs, args: docs_operations)
test('docs_build', docs_blocks, suite: ['golden', 'ci', 'sanitize'], timeout: 120, args: docs_build)

# The formats once more, from the specification alone.
test('docs_second_reading', find_program('second_reading.py'), suite: ['golden', 'ci', 'sanitize'], timeout: 120,
  args: meson.project_source_root() / 'docs')

# The --help of every program and command.
test('docs_help', find_program('check_help.py'), suite: ['golden', 'ci'], timeout: 120,
  args: [dsn_tool, dsn_node, dsn_signer, dsn_sequencer, dsn_feeder, dsn_observer, dsn_rollup, dsn_listener, dsn_spammer])

# dsn help, suggestions, removed variables and completion.
test('docs_command', find_program('check_command.py'), suite: ['golden', 'ci'], timeout: 300,
  args: [dsn_tool, dsn_node, dsn_sequencer, dsn_feeder, dsn_observer, dsn_rollup, dsn_listener, dsn_spammer])

# Names that the manual lists: metrics, make targets, files that pages point to.
test('docs_names', find_program('check_names.py'), suite: ['lint', 'ci'])

# The site of `make docs` builds, and refuses a broken link.
test('docs_site', find_program('check_site.py'), suite: ['lint', 'ci'], timeout: 300)

# ninja docs-update: writes the blocks anew.
run_target('docs-update', depends: docs_programs,
  command: [docs_blocks, '--write', docs_protocol, '--', docs_operations, '--', docs_build])
