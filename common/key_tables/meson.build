# Ed25519 checks with tables, from the arithmetic in libsodium's sources: its shared library does not export that.
key_tables_sodium = custom_target(output: 'libsodium.path', capture: true,
  command: [find_program('../../scripts/fetch_libsodium.sh'), meson.current_build_dir()])
key_tables_args = ['-DCONFIGURED=1'] + (cc.has_type('__int128') ? ['-DHAVE_TI_MODE'] : [])
foreach folder : ['include/sodium', 'include/sodium/private', 'crypto_core/ed25519/ref10']
  key_tables_args += '-isystem' + meson.current_build_dir() / 'libsodium/src/libsodium' / folder
endforeach
common_key_tables = static_library('common_key_tables', 'key_tables.c', 'multiples.c', key_tables_sodium,
  c_args: key_tables_args, include_directories: root, dependencies: sodium)
