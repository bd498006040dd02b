common_tezos = static_library('common_tezos',
  'answer.c',
  'constants.c',
  'health.c',
  'rpc.c',
  include_directories: root, dependencies: [jansson, sodium])
