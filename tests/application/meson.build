# As their authors do it: in a folder of its own, with make.
if get_option('b_sanitize') == 'none'
  foreach name : ['start', 'guide', 'epochs', 'game', 'kernel', 'rust', 'payments_rust', 'sdk']
    test('application_' + name, find_program(name == 'sdk' ? 'kernel.py' : name + '.py'),
      args: ['--build', meson.project_build_root()] + (name == 'sdk' ? ['--language', 'rust'] : []),
      depends: [application_testing, dsn_tool, dsn_node, dsn_observer, dsn_sequencer, libsodium_source, libdsn_kernel],
      suite: name in ['epochs', 'game', 'payments_rust'] ? 'full' : ['cluster', 'ci'], timeout: 600)
  endforeach
  foreach language, suite : {'c': ['cluster', 'ci'], 'rust': 'full'}
    test('application_poll_' + language, find_program('poll.py'),
      args: ['--build', meson.project_build_root(), '--language', language], suite: suite, timeout: 600,
      depends: [dsn_tool, dsn_node, dsn_observer, dsn_sequencer, libsodium_source])
    foreach name : ['funds', 'step_limit']
      arguments = ['--build', meson.project_build_root(), '--language', language]
      test('application_@0@_native_@1@'.format(name, language), find_program(name + '.py'), args: arguments + '--native',
        suite: suite, timeout: 600, depends: [application_testing, dsn_tool])
      test('application_@0@_@1@'.format(name, language), find_program(name + '.py'), args: arguments, suite: 'full',
        timeout: 600, depends: [application_testing, dsn_tool, dsn_node, dsn_observer, dsn_sequencer, libsodium_source])
    endforeach
  endforeach
endif

if get_option('b_sanitize') == 'none'
  foreach name, rust : {'reproducible': '', 'reproducible_current_rust': '1.96.0'}
    test('application_' + name, find_program('rust_reproducible.py'), args: ['--build', meson.project_build_root()],
      env: {'RUST_VERSION': rust}, depends: [application_testing, dsn_tool, dsn_sequencer, libsodium_source],
      suite: 'full', timeout: 600)
  endforeach
  foreach name, rust : {'rust_faults': '', 'rust_faults_current_rust': '1.96.0', 'rust_tables': '', 'order_book': '',
      'rehearsal': '', 'migration': ''}
    test('application_' + name, find_program(name.replace('_current_rust', '') + '.py'),
      args: ['--build', meson.project_build_root()], env: {'RUST_VERSION': rust}, suite: 'full', timeout: 600,
      depends: [application_testing, dsn_tool, dsn_node, dsn_observer, dsn_sequencer, libsodium_source])
  endforeach
  test('application_migration_native', find_program('migration.py'), args: ['--build', meson.project_build_root(), '--native'],
    depends: [application_testing, dsn_tool], suite: ['cluster', 'ci'], timeout: 600)
endif

if get_option('b_sanitize') == 'none'
  foreach name : ['chosen', 'generated']
    test('application_rows_' + name, find_program('rows' / name + '.py'), args: ['--build', meson.project_build_root()],
      depends: application_testing, suite: ['kernel', name == 'chosen' ? 'ci' : 'full'], timeout: 900)
  endforeach
  test('application_rebuild', find_program('rebuild.py'), args: ['--build', meson.project_build_root()],
    depends: [dsn_tool, libsodium_source], suite: ['kernel', 'ci'], timeout: 600)
endif

test('application_rust_parity', find_program('rust_parity.py'), suite: ['lint', 'ci'])
