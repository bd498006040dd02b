common_served = static_library('common_served', 'served.c',
  include_directories: root, dependencies: [jansson, libevent])
