# libdsn as others use it: its header and its shared library. Tests that look into the sources bring their own copy.
test('libdsn',
  executable('test_libdsn', 'test_libdsn.c', include_directories: root, link_with: libdsn,
    dependencies: [verify_world_dep, common_dep, cmocka]),
  suite: 'unit')
libdsn_probe = executable('libdsn_probe', 'probe.c', include_directories: root, link_with: libdsn)
test('libdsn_network', find_program('network.py'),
  args: ['--build', meson.project_build_root(), '--slow', cluster_slow],
  depends: [libdsn_probe, dsn_node, dsn_listener, dsn_tool, cluster_submit, api_server], suite: 'cluster', timeout: 400)
test('cluster_followers', find_program('../cluster/epochs/followers.py'),
  args: ['--build', meson.project_build_root(), '--slow', cluster_slow],
  depends: [libdsn_probe, dsn_node, dsn_listener, dsn_tool, dsn_observer, cluster_submit], suite: ['cluster', 'plain'], timeout: 400)
test('cluster_backpressure', find_program('../cluster/rollup/backpressure.py'),
  args: ['--build', meson.project_build_root(), '--slow', cluster_slow],
  depends: [libdsn_probe, dsn_node, dsn_tool, dsn_observer, dsn_spammer, dsn_sequencer, dsn_rollup, kernel_bank], suite: 'cluster', timeout: 600)
if get_option('b_sanitize') == 'none'
  test('cluster_retired_proofs', find_program('../cluster/epochs/retired_proofs.py'), args: ['--build', meson.project_build_root()],
    depends: [libdsn_probe, dsn_node, dsn_listener, dsn_tool, dsn_observer, dsn_sequencer], suite: 'cluster', timeout: 400)
  test('cluster_namespace_readers', find_program('../cluster/namespaces/readers.py'), args: ['--build', meson.project_build_root()],
    depends: [libdsn_probe, cluster_replay, dsn_node, dsn_listener, dsn_tool, dsn_observer], suite: 'cluster', timeout: 600)
  test('cluster_decided_motion', find_program('../cluster/epochs/decided_motion.py'), args: ['--build', meson.project_build_root()],
    depends: [dsn_node, dsn_tool], suite: 'cluster', timeout: 400)
  test('cluster_gaps', find_program('../cluster/epochs/gaps.py'), args: ['--build', meson.project_build_root()],
    depends: [libdsn_probe, drop_certificates, dsn_node, dsn_signer, dsn_listener, dsn_tool, dsn_observer, dsn_rollup,
      dsn_sequencer, cluster_submit], suite: 'cluster', timeout: 1200)
endif
