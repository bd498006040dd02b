common_membership = static_library('common_membership',
  'committee_file.c',
  'handovers.c',
  'knock.c',
  'motion.c',
  'namespace_start.c',
  'network.c',
  'scout.c',
  include_directories: root, dependencies: [jansson, libevent, sodium])
