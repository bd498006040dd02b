subdir('lib')
subdir('application')
subdir('kernel')
subdir('unit')
subdir('golden')
subdir('sim')
subdir('system')
subdir('interop')
subdir('fuzz')
subdir('clients_c')
subdir('cluster')
subdir('browser')
subdir('clients')
subdir('payments')
subdir('sequencer')
subdir('octez')
subdir('releases')
# Here, because it shares a kernel with tests/releases.
test('sequencer_replacement', find_program('sequencer/replacement.py'),
  args: ['--build', meson.project_build_root(), '--slow', cluster_slow],
  depends: [dsn_sequencer, dsn_rollup, dsn_node, dsn_tool, timed_payments],
  suite: ['cluster', 'ci', 'waits'], timeout: 800)
subdir('packaging')
subdir('bench')

test('runner', find_program('runner/test_runner.py'), suite: ['unit', 'quick'], timeout: 120)
test('failure_place', find_program('runner/test_failure_place.py'), suite: ['unit', 'quick'])
test('lint_safety_tests', find_program('runner/check_safety_tests.py'), args: meson.project_build_root(),
  suite: ['lint', 'ci'])

# What no compiler checks. Not in the sanitizer builds: nothing there would be different.
lint = find_program('../scripts/lint.sh')
test('lint_rules', lint, args: 'rules', suite: ['lint', 'ci'])
test('lint_format', lint, args: 'format', suite: ['lint', 'ci'], timeout: 120)
test('lint_shell', lint, args: 'shell', suite: ['lint', 'ci'])
test('lint_workflows', lint, args: 'workflows', suite: ['lint', 'ci'], timeout: 120)
test('lint_python', lint, args: 'python', suite: ['lint', 'ci'], timeout: 120)
test('lint_js', lint, args: 'js', suite: ['lint', 'ci'], timeout: 120)
test('lint_rust', lint, args: 'rust', suite: ['lint', 'ci'], timeout: 120)
test('lint_tidy', lint, args: 'tidy', env: {'BUILD': meson.project_build_root()},
  depends: [proto_sources, setting_names], suite: ['lint', 'ci'], timeout: 300)
test('lint_linters', find_program('lint/test_linters.py'), suite: ['lint', 'ci'], timeout: 120)
test('lint_fingerprints', find_program('../scripts/fingerprints.py'), args: '--check', suite: ['lint', 'ci'])
test('lint_imports_fixtures', find_program('lint/test_imports.py'), suite: ['lint', 'ci'])
test('lint_call_cycles', find_program('../scripts/check/call_cycles.py'), args: meson.project_build_root(),
  depends: installable, suite: ['lint', 'ci'])
test('lint_call_cycles_fixtures', find_program('lint/test_call_cycles.py'), suite: ['lint', 'ci'], timeout: 120)
test('core_symbols', find_program('../scripts/check_core_symbols.sh'),
  args: [common_format, consensus_order, consensus_core, consensus_succession], suite: ['lint', 'ci'])

# The manual: what it shows is what the programs print.
subdir('docs')
subdir('docker')
subdir('monitoring')

# `make test` runs this only if TESTS names it. `make test-evm` runs it with the rest.
if get_option('b_sanitize') == 'none'
  test('evm_unit', find_program('../examples/evm/scripts/unit.sh'), suite: ['evm', 'full'], timeout: 3600)
endif
