# The services' messages: protobuf-c code, their descriptors for reflection, and what server and clients
# share. Generated code is not ours to warn about.
protoc_c = find_program('protoc', 'protoc-c') # protobuf-c 1.5 deprecates the second
proto_files = files('narwhal.proto', 'exporter.proto', 'dsn.proto', 'health.proto', 'reflection.proto',
  'reflection_v1alpha.proto')

proto_sources = []
proto_headers = []
foreach name : ['narwhal', 'exporter', 'dsn', 'health', 'reflection', 'reflection_v1alpha']
  target = custom_target('proto_' + name,
    input: name + '.proto',
    output: [name + '.pb-c.c', name + '.pb-c.h'],
    command: [protoc_c, '--c_out=@OUTDIR@', '-I', '@CURRENT_SOURCE_DIR@', '@INPUT@'])
  proto_sources += target
  proto_headers += target[1]
endforeach

proto_descriptor_set = custom_target('proto_descriptor_set',
  input: proto_files,
  output: 'descriptors.bin',
  command: [protoc_c, '--descriptor_set_out=@OUTPUT@', '-I', '@CURRENT_SOURCE_DIR@', '@INPUT@'])
proto_descriptors = custom_target('proto_descriptors',
  input: ['embed_descriptors.py', proto_descriptor_set],
  output: 'descriptors.c',
  command: [find_program('python3'), '@INPUT0@', '@INPUT1@', '@OUTPUT@'])

proto_messages_lib = static_library('proto_messages', proto_sources,
  dependencies: protobuf_c, c_args: ['-w'], override_options: ['warning_level=0', 'werror=false'])
proto_messages = declare_dependency(
  link_with: proto_messages_lib,
  sources: proto_headers,
  include_directories: include_directories('.', is_system: true),
  dependencies: protobuf_c)

# What servers and clients of these services share, without gRPC: reading and writing messages in place.
proto_wire_lib = static_library('proto_wire', 'pb.c', 'receipt.c', 'subdag.c', proto_descriptors,
  include_directories: root)
proto_wire = declare_dependency(link_with: proto_wire_lib, include_directories: root,
  dependencies: common_format_dep)

# gRPC's completion queue as a thread's loop.
# Each distribution names Abseil's inline namespace; a mangled name has its length in front.
abseil_namespace = cc.get_define('ABSL_OPTION_INLINE_NAMESPACE_NAME', prefix: '#include <absl/base/options.h>')
abseil_mangled = run_command('sh', '-c', 'printf %s "${#0}$0"', abseil_namespace, check: true).stdout()
proto_queue_lib = static_library('proto_queue', 'queue.c', include_directories: root, dependencies: [grpc, openssl],
  c_args: '-DABSEIL_NAMESPACE="@0@"'.format(abseil_mangled))
proto_queue = declare_dependency(link_with: proto_queue_lib, include_directories: root,
  dependencies: [grpc, common_dep])
# Verifying an exported stream.
proto_verify_lib = static_library('proto_verify', 'certified.c', 'content.c', 'promise.c', 'proof.c', 'proof_make.c', 'spool.c', 'verify.c', include_directories: root,
  dependencies: [proto_wire, common_dep])
proto_verify = declare_dependency(link_with: proto_verify_lib, dependencies: [proto_wire, common_dep])

subdir('json')
subdir('submission')
subdir('bond')
