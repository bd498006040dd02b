# The kernel: wasm32, from its own sources, common/format, and libsodium's Ed25519.
subdir('application')
subdir('kernel')
subdir('host')

libsodium_source = custom_target('libsodium_source',
  output: 'libsodium.path',
  capture: true,
  command: [find_program('../scripts/fetch_libsodium.sh'), meson.current_build_dir()])
libsodium_directory = meson.current_build_dir() / 'libsodium'

build_kernel = find_program('../scripts/build_kernel.sh')
kernel_wasm = custom_target('kernel.wasm',
  output: 'kernel.wasm',
  console: true,
  build_by_default: true,
  install: true, install_dir: get_option('datadir') / 'dsn',
  depends: libsodium_source,
  depend_files: [kernel_sources, kernel_headers, common_format_sources],
  command: [build_kernel, '@OUTPUT@', libsodium_directory])

# What checks and orders the inbox, for kernels of others.
libdsn_kernel = custom_target('libdsn_kernel.a',
  output: 'libdsn_kernel.a',
  build_by_default: true,
  install: true, install_dir: get_option('datadir') / 'dsn',
  depends: libsodium_source,
  depend_files: [kernel_sources, kernel_headers, common_format_sources],
  command: [build_kernel, '@OUTPUT@', libsodium_directory])
install_data('kernel/dsn_kernel.h', 'contracts/bridge.tz', 'contracts/bridge_v2.tz', install_dir: get_option('datadir') / 'dsn')

# Small enough for an origination, whatever it installs.
installer_wasm = custom_target('installer.wasm',
  output: 'installer.wasm',
  depends: libsodium_source,
  depend_files: [kernel_sources, kernel_headers, common_format_sources],
  env: {'KERNEL': meson.current_source_dir() / 'kernel/apps/installer.c'},
  command: [build_kernel, '@OUTPUT@', libsodium_directory])

# The host library: everything around a kernel that runs natively. The kernel of this build is linked in.
wasm2c = find_program('wasm2c')
kernel_c = custom_target('kernel.c',
  output: ['kernel.c', 'kernel.h'],
  input: kernel_wasm,
  command: [wasm2c, '--no-debug-names', '-n', 'kernel', '@INPUT@', '-o', '@OUTPUT0@'])
embedded_c = custom_target('embedded.c',
  output: 'embedded.c',
  input: [kernel_wasm, installer_wasm, rollup_glue, 'host/engine_abi.h'],
  command: [find_program('../scripts/embed.py'), '@OUTPUT@', 'rollup-kernel/host/embedded.h', 'kernel_wasm=@INPUT0@',
            'installer_wasm=@INPUT1@', 'kernel_glue=@INPUT2@', 'engine_abi=@INPUT3@'])
kernel_builtin = static_library('kernel_builtin', kernel_c, rollup_glue,
  include_directories: include_directories('host'),
  override_options: ['warning_level=0', 'werror=false', 'optimization=2', 'b_sanitize=none'],
  c_args: ['-w', '-DKERNEL_ENTRY=engine_builtin_entry', '-DWASM_RT_MEMCHECK_SIGNAL_HANDLER=0',
           '-DWASM_RT_USE_STACK_DEPTH_COUNT=1', '-DWASM_RT_MAX_CALL_STACK_DEPTH=2000'])
dl = cc.find_library('dl')
rollup_host = static_library('rollup_host', rollup_host_sources, 'kernel/config.c', 'kernel/module.c',
  embedded_c,
  include_directories: root, dependencies: sodium)
rollup_host_dep = declare_dependency(link_with: [rollup_host, kernel_builtin], include_directories: root,
  dependencies: [common_dep, dl, libm])

# The local rollup node.
rollup_node = static_library('rollup_node', rollup_node_sources,
  c_args: '-DDSN_VERSION="' + meson.project_version() + '"',
  include_directories: root, dependencies: [jansson, libevent])
rollup_node_dep = declare_dependency(link_with: rollup_node, include_directories: root,
  dependencies: [rollup_host_dep, jansson, libevent])
dsn_rollup = executable('dsn-rollup', rollup_main, include_directories: root,
  dependencies: rollup_node_dep, install: true)
