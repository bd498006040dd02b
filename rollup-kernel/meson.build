# The kernel: wasm32, from its own sources, common/format, and libsodium's Ed25519.
subdir('application')
subdir('kernel')
subdir('host')

curves_source = custom_target(output: 'curves.path', capture: true,
  depend_files: downloads,
  command: [find_program('../scripts/fetch_curves.sh'), meson.current_build_dir()])
curves_directory = meson.current_build_dir() / 'curves'
libsodium_source = custom_target('libsodium_source',
  depends: curves_source, # so that a kernel needs to depend only on this target
  output: 'libsodium.path',
  capture: true,
  depend_files: downloads,
  command: [find_program('../scripts/fetch_libsodium.sh'), meson.current_build_dir()])
libsodium_directory = meson.current_build_dir() / 'libsodium'
subdir('kernel/wallets')

build_kernel = find_program('../scripts/build_kernel.sh')
kernel_wasm = custom_target('kernel.wasm',
  output: 'kernel.wasm',
  console: true,
  build_by_default: true,
  install: true, install_dir: get_option('datadir') / 'dsn',
  depends: libsodium_source,
  depend_files: [kernel_sources, kernel_headers, common_format_sources],
  command: [build_kernel, '--mode', 'plain', '@OUTPUT@', libsodium_directory])

# What checks and orders the inbox, for kernels of others.
libdsn_kernel = custom_target('libdsn_kernel.a',
  output: 'libdsn_kernel.a',
  build_by_default: true,
  install: true, install_dir: get_option('datadir') / 'dsn',
  depends: libsodium_source,
  depend_files: [kernel_sources, kernel_headers, common_format_sources],
  command: [build_kernel, '--mode', 'library', '@OUTPUT@', libsodium_directory])
install_data('kernel/dsn_kernel.h', 'contracts/bridge_v4.tz',
  install_dir: get_option('datadir') / 'dsn')

# Small enough for an origination, whatever it installs.
installer_wasm = custom_target('installer.wasm',
  output: 'installer.wasm',
  depends: libsodium_source,
  depend_files: [kernel_sources, kernel_headers, common_format_sources],
  env: {'KERNEL': meson.current_source_dir() / 'kernel/apps/installer.c'},
  command: [build_kernel, '--mode', 'custom', '@OUTPUT@', libsodium_directory])

# What `dsn kernel wrap` merges with a guest.
wrapper_wasm = custom_target('wrapper.wasm',
  output: 'wrapper.wasm',
  depends: libsodium_source,
  depend_files: [kernel_sources, kernel_headers, wrapper_files, common_format_sources],
  command: [build_kernel, '--mode', 'wrapper', '@OUTPUT@', libsodium_directory])

# The WebAssembly engine, as a private library of the installed programs.
wasmtime_files = custom_target('wasmtime',
  output: ['libdsn-wasmtime.so', 'LICENSE.wasmtime'],
  install: true, install_dir: ['lib/dsn', get_option('datadir') / 'doc/dsn'],
  depend_files: downloads,
  command: [find_program('../scripts/fetch_wasmtime.sh'), host_machine.cpu_family(), '@OUTPUT@'])
wasmtime = declare_dependency(link_with: wasmtime_files[0], link_args: '-Wl,-rpath,$ORIGIN/../lib/dsn')

# The host library: everything around a kernel that runs natively. It carries the kernel of this build.
embedded_c = custom_target('embedded.c',
  output: 'embedded.c',
  input: [kernel_wasm, installer_wasm, wrapper_wasm],
  command: [find_program('../scripts/embed.py'), '@OUTPUT@', 'rollup-kernel/host/embedded.h', 'kernel_wasm=@INPUT0@',
            'installer_wasm=@INPUT1@', 'wrapper_wasm=@INPUT2@'])
rollup_host = static_library('rollup_host', rollup_host_sources, 'kernel/config.c', 'kernel/module.c',
  embedded_c,
  include_directories: root, dependencies: [sodium, jansson, libyaml])
rollup_host_dep = declare_dependency(link_with: rollup_host, include_directories: root,
  dependencies: [kernel_wallets_host, common_dep, libyaml, wasmtime, threads, libm])

# The local rollup node of devnet/l1. It is linked here, because users' scripts name build/*/rollup-kernel/dsn-rollup.
rollup_node = static_library('rollup_node', rollup_node_sources,
  c_args: '-DDSN_VERSION="' + meson.project_version() + '"',
  include_directories: root, dependencies: [jansson, libevent])
rollup_node_dep = declare_dependency(link_with: rollup_node, include_directories: root,
  dependencies: [rollup_host_dep, common_election_dep, jansson, libevent])
dsn_rollup = executable('dsn-rollup', commit_source, rollup_main, include_directories: root,
  dependencies: rollup_node_dep, install: true)
