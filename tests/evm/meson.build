# `make test-evm` runs the rest.
if get_option('b_sanitize') == 'none'
  test('evm_unit', find_program('../../scripts/evm/unit.sh'), suite: 'evm', timeout: 3600)
endif
