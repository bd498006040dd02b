# The wallet schemes against real signers and libsodium: natively, and in kernels with all schemes and with some.
wallets_vectors = files('vectors.txt')
test('kernel_wallets',
  executable('test_kernel_wallets', 'test_wallets.c', include_directories: root,
    dependencies: [kernel_wallets_native, common_dep, openssl, cmocka]),
  args: wallets_vectors, suite: 'kernel', timeout: 300)

if get_option('b_sanitize') == 'none' # it runs no native code
  wallets_probes = []
  foreach mask, schemes : {'15': 'tz1 tz2 tz3 ethereum', '8': 'ethereum'}
    wallets_probe = custom_target(output: 'probe_' + mask + '.wasm',
      depends: libsodium_source,
      depend_files: [kernel_sources, kernel_headers, common_format_sources, common_wallet_sources, files('probe.c')],
      env: {'KERNEL': meson.current_source_dir() / 'probe.c', 'WALLETS': schemes},
      command: [build_kernel, '@OUTPUT@', libsodium_directory])
    wallets_probes += [mask, custom_target(output: 'probe_' + mask + '_counted.wasm', input: wallets_probe,
      command: [find_program('../cost.py'), '@INPUT@', '@OUTPUT@'])]
  endforeach
  test('kernel_wallets_wasm', node.found() ? node : find_program('false'),
    args: [files('wasm.mjs'), wallets_vectors, wallets_probes], suite: 'kernel', timeout: 300)
endif
