# Never part of the tests: what single parts cost. `make bench` measures the whole.
if get_option('b_sanitize') == 'none'
  executable('readers', 'readers.c', include_directories: root, dependencies: [common_dep, libcurl])
  executable('api_bench', 'api_bench.c', include_directories: root, dependencies: [consensus_api_dep, proto_client])
  executable('mesh_bench', 'mesh_bench.c', include_directories: root, dependencies: consensus_mesh_dep)
  executable('relay', 'relay.c')
  executable('store_bench', 'store_bench.c', include_directories: root, dependencies: consensus_store_dep)
  executable('yardstick', 'yardstick.c', include_directories: root, dependencies: [common_dep, openssl])
endif
test('bench_rollup_rate', find_program('test_rollup_rate.py'), suite: ['unit', 'quick'])
