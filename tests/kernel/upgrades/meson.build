# Failed upgrades, shorter blocks, a hostile quorum and a hostile governance.
vaults = []
foreach name, wallets : {'kernel_vault.wasm': 'tz1', 'kernel_vault_tz2.wasm': 'tz2'}
  vaults += custom_target(name,
    output: name,
    depends: libsodium_source,
    depend_files: [kernel_sources, kernel_headers, common_format_sources, files('vault.c', 'vault.h', '../budget.h')],
    env: {'APPLICATION': meson.current_source_dir() / 'vault.c', 'WALLETS': wallets},
    command: [build_kernel, '@OUTPUT@', libsodium_directory, '-include', 'tests/kernel/budget.h'])
endforeach
kernel_vault = vaults[0]
test_upgrades = executable('test_kernel_upgrades', 'test_exit_cases.c', 'test_failures.c', 'test_governance.c', 'test_losses.c',
  'test_quorum.c', 'test_time.c', 'follower.c', 'governor.c', 'tezos.c', 'world.c', link_whole: border, dependencies: [kernel_rig_dep, sequencer_dep],
  c_args: ['-DGOLDEN_GOVERNANCE="' + meson.project_source_root() / 'tests/golden/governance_v1.bin' + '"',
    '-DEXIT_CASES="' + meson.current_source_dir() / 'exit_cases.txt' + '"'])
test('kernel_upgrades', test_upgrades, args: vaults, suite: ['kernel', 'ci'], timeout: 600)
test('kernel_hostile_quorum', test_upgrades, args: [vaults, '1000', '1000'], suite: 'full', timeout: 1800)
test('kernel_upgrades_3s', test_upgrades, args: vaults, env: short_blocks, suite: 'full', timeout: 600)
test('kernel_hostile_quorum_3s', test_upgrades, args: [vaults, '2000', '100'], env: short_blocks, suite: 'full', timeout: 900)
if get_option('b_sanitize') == 'none'
  test('kernel_mutations', find_program('mutations.py'), args: [test_upgrades, libsodium_directory], depends: libsodium_source,
    env: {'PYTHONPATH': meson.project_source_root()}, suite: 'full', timeout: 1800)
endif
