subdir('archive')

# What everybody may see of a network: followed, kept, indexed, served.
observer_embedded = custom_target('observer_embedded', input: 'schemas.json', output: 'embedded.c',
  command: [find_program('../scripts/embed.py'), '@OUTPUT@', 'observer/embedded.h', 'schemas=@INPUT@',
    'page=' + meson.current_source_dir() / 'page'],
  depend_files: files(
    'page/api.html',
    'page/api.js',
    'page/blocks.js',
    'page/facts.js',
    'page/graph.js',
    'page/index.html',
    'page/ink.js',
    'page/main.js',
    'page/observer.js',
    'page/path.js',
    'page/plot.js',
    'page/pointer.js',
    'page/style.css',
    'page/text.js',
    'page/time.js',
    'page/words.js'))
observer_lib = static_library('observer',
  'events.c',
  'gateway.c',
  'gateway_stream.c',
  'graph.c',
  'json.c',
  'observer.c',
  'openapi.c',
  'relay.c',
  'watch.c',
  'web.c',
  'web_preblocks.c',
  'web_proof.c',
  'web_rollup.c',
  'web_transactions.c',
  observer_embedded,
  c_args: '-DDSN_VERSION="' + meson.project_version() + '"',
  include_directories: root, dependencies: [observer_archive_dep, proto_members, consensus_api_dep, common_dep, libevent, jansson])
observer_dep = declare_dependency(link_with: observer_lib, include_directories: root,
  dependencies: [observer_archive_dep, proto_members, consensus_api_dep, common_dep, libevent, jansson])
dsn_observer = executable('dsn-observer', commit_source, 'main.c', include_directories: root, dependencies: observer_dep, install: true)
