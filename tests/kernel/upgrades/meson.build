# Failed upgrades, shorter blocks, and a hostile quorum.
kernel_vault = custom_target('kernel_vault.wasm',
  output: 'kernel_vault.wasm',
  depends: libsodium_source,
  depend_files: [kernel_sources, kernel_headers, common_format_sources, files('vault.c', 'vault.h', '../budget.h')],
  env: {'APPLICATION': meson.current_source_dir() / 'vault.c', 'WALLETS': 'tz1'},
  command: [build_kernel, '@OUTPUT@', libsodium_directory, '-include', 'tests/kernel/budget.h'])
test_upgrades = executable('test_kernel_upgrades', 'test_failures.c', 'test_quorum.c', 'test_release.c', 'test_time.c',
  'world.c', link_whole: border, dependencies: [kernel_rig_dep, sequencer_dep])
test('kernel_upgrades', test_upgrades, args: kernel_vault, suite: 'kernel', timeout: 600)
test('kernel_hostile_quorum', test_upgrades, args: [kernel_vault, '1000', '300'], suite: 'full', timeout: 900)
test('kernel_upgrades_3s', test_upgrades, args: kernel_vault, env: short_blocks, suite: 'full', timeout: 600)
test('kernel_hostile_quorum_3s', test_upgrades, args: [kernel_vault, '2000', '100'], env: short_blocks, suite: 'full', timeout: 900)
