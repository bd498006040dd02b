system_world_sources += files('adversary.c', 'cost.c', 'network.c', 'steps.c', 'users.c')
