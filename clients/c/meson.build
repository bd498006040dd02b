# libdsn.so and what a program needs to be built with it. Only dsn_* is to be seen from outside; a process that has used
# gRPC cannot let go of it, so the library stays loaded once it is.
libdsn_map = files('libdsn.map')
libdsn_sources = files('confirm.c', 'follow.c', 'link.c', 'open.c', 'submit.c')
libdsn = shared_library('dsn', libdsn_sources,
  include_directories: root, dependencies: [proto_client, proto_verify, common_dep],
  link_args: ['-Wl,--version-script=' + meson.current_source_dir() / 'libdsn.map', '-Wl,-z,nodelete'],
  link_depends: libdsn_map, soversion: '0', install: true)
install_headers('dsn.h')
import('pkgconfig').generate(name: 'dsn', filebase: 'dsn', description: 'client of a DSN network',
  libraries: '-L${libdir} -ldsn')
install_data('example.c', install_dir: get_option('datadir') / 'doc/dsn')
