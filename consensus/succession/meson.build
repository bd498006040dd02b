# What a member decides between epochs. Deterministic: the node and the simulator both run it.
consensus_succession_sources = files('carry.c', 'marks.c', 'outcome.c', 'retirement.c')
consensus_succession = static_library('consensus_succession', consensus_succession_sources, include_directories: root)
consensus_succession_dep = declare_dependency(link_with: consensus_succession, include_directories: root,
  dependencies: consensus_order_dep)
