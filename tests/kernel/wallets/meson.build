# The wallet schemes against real signers and libsodium: natively, and in kernels with all schemes and with some.
wallets_vectors = files('vectors.txt')
test('kernel_wallets',
  executable('test_kernel_wallets', 'test_wallets.c', include_directories: root,
    dependencies: [kernel_wallets_native, common_dep, openssl, cmocka]),
  args: wallets_vectors, suite: ['kernel', 'quick', 'sanitize'], timeout: 300)

wallets_kernels = {
  'probe_all': {'KERNEL': meson.current_source_dir() / 'probe.c', 'WALLETS': 'tz1 tz2 tz3 ethereum'},
  'probe_ethereum': {'KERNEL': meson.current_source_dir() / 'probe.c', 'WALLETS': 'ethereum'},
  'payments': {'APPLICATION': meson.project_source_root() / 'examples/payments/application.c'}, # also for bench-rollup
}
wallets_built = {}
wallets_counted = {}
foreach name, variables : wallets_kernels
  wallets_kernel = custom_target(output: name + '.wasm', depends: libsodium_source, env: variables,
    depend_files: [kernel_sources, kernel_headers, common_format_sources,
      files('probe.c', '../../../examples/payments/application.c')],
    command: [build_kernel, '@OUTPUT@', libsodium_directory])
  wallets_built += {name: wallets_kernel}
  wallets_counted += {name: custom_target(output: name + '_counted.wasm', input: wallets_kernel,
    command: [find_program('../cost.py'), '@INPUT@', '@OUTPUT@'])}
endforeach

wallets_node = node.found() ? node : find_program('false')
wallets_args = [files('wasm.mjs'), wallets_vectors, '15', wallets_counted['probe_all'], '8', wallets_counted['probe_ethereum']]
transfers_args = [files('transfers.mjs'), wallets_counted['payments'], kernel_limits_counted, wallets_counted['probe_all']]
if get_option('b_sanitize') == 'none' # they run no native code
  test('kernel_wallets_wasm', wallets_node, args: wallets_args, suite: ['kernel', 'ci'], timeout: 300)
  test('kernel_transfer_cost', wallets_node, args: transfers_args, suite: ['kernel', 'ci'], timeout: 300)
endif
run_target('transfer-cost', command: [wallets_node, transfers_args])

ed25519_tests = []
foreach name, verifier : {
  'kernel': kernel_wallets_native,
  'tables': declare_dependency(link_with: common_key_tables, compile_args: '-DKEY_TABLES', dependencies: sodium),
  'host': kernel_wallets_host,
}
  ed25519_tests += executable('test_ed25519_' + name, 'test_ed25519.c', include_directories: root,
    link_args: '-Wl,--wrap=crypto_hash_sha512_final', dependencies: [verifier, common_dep, openssl])
  test('ed25519_' + name, ed25519_tests[-1], args: ['1', '8'], suite: ['kernel', 'quick', 'sanitize'], timeout: 300)
endforeach
ed25519_probe = custom_target(output: 'ed25519_probe.wasm', depends: libsodium_source,
  env: {'KERNEL': meson.current_source_dir() / 'ed25519_probe.c', 'WALLETS': 'tz1'},
  depend_files: [kernel_sources, kernel_headers, common_format_sources, files('ed25519_probe.c')],
  command: [build_kernel, '@OUTPUT@', libsodium_directory])
test('ed25519_long', wallets_node, args: [files('ed25519.mjs'), ed25519_tests[0], ed25519_tests[1], ed25519_probe],
  suite: 'full', timeout: 600)
