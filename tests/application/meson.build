# What applications are tested with, their authors' included (rollup-kernel/application/application.mk).
application_testing = static_library('application_testing', 'testing.c',
  '../../rollup-kernel/kernel/apps/calls.c', '../../rollup-kernel/kernel/apps/outbox.c',
  '../../rollup-kernel/kernel/apps/state.c', '../../rollup-kernel/kernel/storage.c',
  '../../rollup-kernel/kernel/bridge.c', '../../rollup-kernel/kernel/withdrawals.c', '../../rollup-kernel/kernel/work.c',
  '../../rollup-kernel/host/durable.c', '../../rollup-kernel/host/durable_node.c',
  '../../common/crypto/sodium.c', common_format_sources,
  include_directories: root, dependencies: sodium, override_options: 'b_sanitize=none')

# As their authors do it: in a folder of its own, with make.
if get_option('b_sanitize') == 'none'
  foreach name : ['guide', 'epochs', 'kernel', 'rust', 'sdk']
    test('application_' + name, find_program(name == 'sdk' ? 'kernel.py' : name + '.py'),
      args: ['--build', meson.project_build_root()] + (name == 'sdk' ? ['--language', 'rust'] : []),
      depends: [application_testing, dsn_tool, dsn_sequencer, libsodium_source, libdsn_kernel], suite: 'cluster', timeout: 600)
  endforeach
endif

if get_option('b_sanitize') == 'none'
  foreach name, rust : {'token': '', 'token_current_rust': '1.96.0'}
    test('application_' + name, find_program('rust_token.py'), args: ['--build', meson.project_build_root()],
      env: {'RUST_VERSION': rust}, depends: [application_testing, dsn_tool, dsn_sequencer, libsodium_source],
      suite: 'full', timeout: 600)
  endforeach
endif
