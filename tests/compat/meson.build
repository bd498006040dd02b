# Data, kernels, applications and clients of the last release, with today's programs: docs/development/compatibility.md.
if get_option('b_sanitize') == 'none'
  foreach name : ['data', 'rollups']
    test('compat_' + name, find_program('test_' + name + '.py'), args: ['--build', meson.project_build_root()],
      depends: [dsn_node, dsn_signer, dsn_listener, dsn_tool, dsn_observer, dsn_rollup, dsn_sequencer, dsn_feeder,
        cluster_submit, libdsn, libdsn_kernel, application_testing],
      suite: 'compat', timeout: 800)
  endforeach
endif
foreach commit : ['5b4c319', '74df9e1']
  test('compat_kernel_' + commit, find_program('test_kernels.py'),
    args: ['--build', meson.project_build_root(), '--slow', cluster_slow, '--release', commit],
    depends: [dsn_node, dsn_listener, dsn_tool, dsn_rollup, dsn_sequencer, dsn_feeder, cluster_submit],
    suite: 'compat', timeout: 400)
endforeach
