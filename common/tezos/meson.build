common_tezos = static_library('common_tezos',
  'account_kinds.c',
  'answer.c',
  'constants.c',
  'health.c',
  'outlook.c',
  'rpc.c',
  include_directories: root, dependencies: [jansson, sodium])
