# Freestanding: kernels with an application compile the same files to wasm32.
common_wallet_sources = files('address.c', 'base58.c', 'call.c', 'keccak.c', 'outcome.c', 'receiver.c', 'text.c', 'token.c')

# keccak.c includes RHash's source: Debian's library of it has no Keccak.
rhash_source = declare_dependency(
  sources: custom_target(output: 'curves.path', capture: true,
    depend_files: downloads,
    command: [find_program('../../scripts/fetch_curves.sh'), meson.current_build_dir()]),
  compile_args: '-isystem' + meson.current_build_dir() / 'curves/rhash')
common_wallet = static_library('common_wallet', common_wallet_sources, include_directories: root,
  dependencies: [sodium, rhash_source])
