# Not part of common_dep, so that only its users link RocksDB.
common_db = static_library('common_db', 'failure.c', 'format.c', 'gate.c', 'open.c', 'rows.c',
  include_directories: root, dependencies: [common_dep, rocksdb])
common_db_dep = declare_dependency(link_with: common_db, dependencies: [common_dep, rocksdb])
