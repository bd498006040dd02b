# Link this library into each program, before the product's libraries and in place of gRPC, libmicrohttpd and libcurl. It
# calls only what a program may call: sockets, poll, threads and libevent. It defines all symbols of consensus/mesh/tls.c,
# consensus/mesh/stream.c, common/access/member_certificate.c and common/http/client.c, so the linker leaves those out.
system_links = static_library('system_links',
  'http_client.c',
  'http_server.c',
  'member_certificate.c',
  'mesh_stream.c',
  'socket.c',
  'grpc/call.c',
  'grpc/channel.c',
  'grpc/connection.c',
  'grpc/metadata.c',
  'grpc/queue.c',
  'grpc/server.c',
  'grpc/slices.c',
  'grpc/tls.c',
  include_directories: root, pic: true,
  dependencies: [jansson.partial_dependency(compile_args: true), libevent.partial_dependency(compile_args: true)])
