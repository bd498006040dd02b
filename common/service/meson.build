common_service = static_library('common_service', 'service.c',
  include_directories: root, dependencies: [jansson, libevent])
