system_world_sources += files('checker.c', 'l1.c', 'steps.c')
