# Predicts the latency, throughput and CPU use of a deployment (README.md).
sim_tcp_parts = static_library('sim_tcp_parts', 'flags.c', 'tcp.c', 'tcp_bbr.c', 'tcp_cubic.c', include_directories: root)
sim_deployment = executable('sim_deployment', 'cpus.c', 'faulty.c', 'intake.c', 'links.c', 'machines.c', 'main.c',
  'mesh_rules.c', 'regions.c', 'report.c', link_with: sim_tcp_parts, dependencies: sim_link)
sim_tcp = executable('sim_tcp', 'one_link.c', link_with: sim_tcp_parts, dependencies: sim_link)
if sim_is_plain
  test('sim_deployment', find_program('test_deployment.py'), args: sim_deployment,
    suite: ['sim', 'quick'], timeout: 600)
  test('sim_tcp', find_program('test_tcp.py'), args: [sim_tcp, sim_deployment], suite: ['sim', 'quick'], timeout: 300)
endif
