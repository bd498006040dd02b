common_election = static_library('common_election',
  'ballot.c',
  'entry.c',
  'hearing.c',
  'line.c',
  'step.c',
  'tally.c',
  'terms.c',
  include_directories: root)
