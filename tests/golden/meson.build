# The DAG and the order: scenarios as text.
dag_scenarios = executable('dag_scenarios', 'dag_scenarios.c', 'dag_script.c', 'dag_script_text.c',
  dependencies: dag_testing_dep)
foreach scenario : ['batches', 'bullshark', 'cut', 'direct', 'fast', 'gc_floor', 'gc_parents', 'indirect',
    'late_vertex', 'late_vertex_other', 'refused', 'restart_schedule', 'skipped', 'stake',
    'walk_back', 'walk_back_other', 'weak']
  test('dag_' + scenario, dag_scenarios, args: files('dag_' + scenario + '.txt'),
    suite: ['golden', 'quick', 'sanitize'])
endforeach
