test('system_regressions', executable('test_node', 'test_node.c', '../selftest/cases.c', kwargs: selftest_settings),
  depends: system_programs, suite: ['sim', 'ci'], timeout: 120)
