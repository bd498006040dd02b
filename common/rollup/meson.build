common_rollup = static_library('common_rollup',
  'outcome_id.c',
  'poll.c',
  'pressure.c',
  'read.c',
  'values.c',
  include_directories: root, implicit_include_directories: false, # poll.h here would hide the C library's
  dependencies: [jansson, sodium])
