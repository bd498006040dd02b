# `make test` runs this only if TESTS names it. `make test-evm` runs it with the rest.
if get_option('b_sanitize') == 'none'
  test('evm_unit', find_program('../../scripts/evm/unit.sh'), suite: 'evm', timeout: 3600)
endif
