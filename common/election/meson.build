common_election = static_library('common_election',
  'ballot.c',
  'entry.c',
  'line.c',
  'step.c',
  'terms.c',
  include_directories: root)
