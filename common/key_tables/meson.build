# Ed25519 checks with tables, from the arithmetic in libsodium's sources: its shared library does not export that.
common_key_tables = static_library('common_key_tables', 'key_tables.c', 'multiples.c', ref10_source,
  c_args: ref10_args, include_directories: root, dependencies: sodium)
