# The rules of monitoring/, over made-up figures. tests/cluster/node/monitoring.py has real ones.
test('alerts', find_program('alerts.py'), suite: ['lint', 'ci'], timeout: 300)
test('evm_alerts', find_program('evm_alerts.py'), suite: ['lint', 'ci'], timeout: 300)
