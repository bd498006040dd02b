# Takes over a data directory of release 5b4c319.
consensus_migration = static_library('consensus_migration',
  'ballot.c',
  'carry.c',
  'directory.c',
  'old_log.c',
  'old_store.c',
  'runs.c',
  'span.c',
  'state_file.c',
  'tail.c',
  include_directories: root, dependencies: consensus_history_dep)
consensus_migration_dep = declare_dependency(link_with: consensus_migration, dependencies: consensus_history_dep)
