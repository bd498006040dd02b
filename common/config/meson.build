setting_names = custom_target('setting_names', input: 'setting_names.py', output: 'setting_names.inc',
  depfile: 'setting_names.d',
  command: [find_program('python3'), '@INPUT@', meson.project_source_root(), '@OUTPUT@', '@DEPFILE@'])

common_config = static_library('common_config',
  'address.c',
  'config.c',
  'directory_label.c',
  'directory_owner.c',
  'error_line.c',
  'help.c',
  'key_file.c',
  'network_name.c',
  'quantity.c',
  'text_file.c',
  'url.c',
  'value.c',
  'variables.c', setting_names,
  include_directories: root, dependencies: [jansson, libcurl, libevent, sodium])
