# Worlds that several tests live in, and what makes certificates for them. Sources beside the tests they began with.
pki = static_library('pki', '../unit/common/access/pki.c', include_directories: root, dependencies: [openssl])
pki_dep = declare_dependency(link_with: pki, dependencies: openssl)
make_certificate = executable('make_certificate', 'make_certificate.c',
  include_directories: root, link_with: pki, dependencies: [common_dep, openssl])

# The DAG and the order: random worlds against a naive oracle, and scenarios as text.
dag_testing = static_library('dag_testing',
  'dag_build.c', 'dag_world.c', 'dag_node.c', 'dag_oracle.c', include_directories: root)
dag_testing_dep = declare_dependency(link_with: dag_testing, include_directories: root,
  dependencies: [consensus_order_dep, common_dep, cmocka])

# Small clusters of whole cores in virtual time.
core_world_dep = declare_dependency(
  link_with: static_library('core_world', '../unit/consensus/core/core_world.c', '../unit/consensus/core/core_world_store.c',
    include_directories: root, dependencies: [consensus_core_dep, common_dep]),
  dependencies: [consensus_core_dep, common_dep])

# Whole meshes on loopback, hostile strangers and peers.
mesh_world_dep = declare_dependency(
  link_with: static_library('mesh_world', '../unit/consensus/mesh/mesh_world.c',
    include_directories: root, dependencies: [consensus_mesh_dep, cmocka]),
  dependencies: consensus_mesh_dep)

# Stores, batch logs, and disks that fail.
storage_world_dep = declare_dependency(
  link_with: static_library('storage_world',
    '../unit/consensus/store/batch_world.c', '../unit/consensus/store/disk_faults.c',
    '../unit/consensus/store/storage_fixture.c', '../unit/consensus/store/storage_sample.c',
    '../unit/consensus/store/storage_world.c',
    include_directories: root, dependencies: [consensus_store_dep, cmocka]),
  dependencies: consensus_store_dep)

# An exported stream with real certificates, and one with handovers.
verify_world_dep = declare_dependency(
  link_with: static_library('verify_world', '../unit/proto/verify_world.c', '../unit/proto/epoch_world.c',
    include_directories: root, dependencies: [proto_verify]),
  dependencies: proto_verify)

# A gRPC server without a network behind it.
memory_loop = static_library('memory_loop', '../interop/memory_loop.c',
  include_directories: root, dependencies: consensus_api_dep)
api_world_dep = declare_dependency(
  link_with: [static_library('api_world', '../unit/consensus/api/api_world.c',
    include_directories: root, dependencies: [consensus_api_dep, proto_client, cmocka]), memory_loop],
  dependencies: [consensus_api_dep, proto_client, pki_dep])

poster_world_dep = declare_dependency(
  link_with: static_library('poster_world', '../unit/sequencer/plan/poster_world.c',
    include_directories: root, dependencies: [sequencer_pure_dep, cmocka]),
  dependencies: sequencer_pure_dep)

# A kernel that knows nothing of DSN, for wrapped.py.
wrapped_guest = custom_target('wrapped_guest.wasm', output: 'wrapped_guest.wasm', input: 'wrapped_guest.c',
  build_by_default: true,
  command: [find_program('clang'), '--target=wasm32-unknown-unknown', '-mcpu=mvp', '-std=c17', '-O1', '-ffreestanding',
    '-nostdlib', '-Wl,--no-entry', '-I', meson.project_source_root(),
    '-isystem', meson.project_source_root() / 'rollup-kernel/kernel/shim', '@INPUT@', '-o', '@OUTPUT@'])
