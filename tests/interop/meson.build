# gRPC: messages, intake, server and client; the server alone for clients from other ecosystems.
api_server = executable('api_server', 'api_server.c',
  include_directories: root, link_with: memory_loop, dependencies: consensus_api_dep)

# A client from another ecosystem. Fetches two packages from npm the first time.
test('interop_grpc_js', find_program('run.sh'),
  args: [meson.current_build_dir() / 'npm', api_server, make_certificate],
  suite: ['interop', 'ci', 'sanitize'], timeout: 400)
