# What an observer keeps.
observer_archive = static_library('observer_archive', 'archive.c', 'edges.c', 'read.c', 'rows.c', 'small_files.c',
  'upkeep.c',
  include_directories: root, dependencies: [proto_verify, common_dep, common_db_dep])
observer_archive_dep = declare_dependency(link_with: observer_archive, include_directories: root,
  dependencies: [proto_verify, common_dep, common_db_dep])
