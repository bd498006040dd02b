# The SDK: the part of the source tree that builds and tests an application, at the same relative paths.
# rollup-kernel/application/application.mk and `dsn new-app` know where it is installed.
foreach folder : ['common/format', 'common/tables', 'common/wallet', 'common/wrapped', 'rollup-kernel/application', 'rollup-kernel/kernel', 'rollup-kernel/rust',
    'examples/start', 'examples/start-rust', 'examples/epochs', 'examples/payments',
    'examples/payments-rust', 'examples/order-book', 'examples/guest']
  install_subdir('../..' / folder, install_dir: sdk_directory / folder, strip_directory: true,
    exclude_files: ['meson.build', 'wallets/meson.build', 'Cargo.lock'],
    exclude_directories: ['build', 'target', 'page/node_modules'])
endforeach
install_subdir('../../examples/evm', install_dir: sdk_directory / 'examples',
  exclude_files: ['scripts/bench.py', 'scripts/rust.sh', 'scripts/tools.sh', 'scripts/unit.sh'],
  exclude_directories: ['build', 'target', 'tests', 'contracts/node_modules', 'contracts/out', 'contracts/cache', 'contracts/broadcast'])
install_data('../../scripts/build_kernel.sh', '../../scripts/kernel_curves.sh', '../../scripts/kernel_meter.py',
  '../../scripts/kernel_multiples.py', '../../scripts/kernel_refusal.py', '../../scripts/kernel_row_types.py',
  '../../scripts/kernel_rustc.sh',
  install_dir: sdk_directory / 'scripts')
install_data('../../scripts/setup/conda-build.txt', install_dir: sdk_directory)
install_data('../../tests/application/calls.h', '../../tests/application/testing.h', '../../tests/application/variables.h',
  install_dir: sdk_directory / 'tests/application')
install_subdir('../../tests/application/checked', install_dir: sdk_directory / 'tests/application',
  exclude_files: ['place.c', 'rows.c'])

# Of libsodium's sources, a kernel needs only Ed25519 and SHA-2.
installable += custom_target('sdk_libsodium', output: 'libsodium', input: libsodium_source,
  command: ['sh', '-ec', 'to=$PWD/$1; rm -rf "$to"; mkdir "$to"; cd "$2"; shift 2; cp -R --parents "$@" "$to"', 'sh',
    '@OUTPUT@', libsodium_directory, 'LICENSE', 'src/libsodium/include', 'src/libsodium/crypto_core/ed25519/ref10',
    'src/libsodium/crypto_sign/ed25519/ref10', 'src/libsodium/crypto_hash/sha256/cp', 'src/libsodium/crypto_hash/sha512/cp'],
  install: true, install_dir: sdk_directory / 'rollup-kernel')
# The libraries of the other wallet schemes, with their licences.
installable += custom_target('sdk_curves', output: 'curves', input: curves_source,
  command: ['sh', '-ec', 'rm -rf "$1"; cp -R "$2" "$1"', 'sh', '@OUTPUT@', curves_directory],
  install: true, install_dir: sdk_directory / 'rollup-kernel')

# The clients, as archives that pip and npm install.
client_archives = []
foreach language, names : {
  'python': ['pyproject.toml', 'dsn/__init__.py', 'dsn/errors.py', 'dsn/follow.py', 'dsn/network.py', 'dsn/proof.py',
    'dsn/py.typed', 'dsn/server.py', 'dsn/session.py',
    'dsn/call_records.py', 'dsn/call_store.py', 'dsn/connections.py', 'dsn/ed25519.py', 'dsn/payments.py', 'dsn/stop.py',
    'dsn/call_status.py', 'dsn/checksum.py', 'dsn/keys.py', 'dsn/receivers.py',
    'dsn/fields.py', 'dsn/node_reader.py', 'dsn/stored_tables.py', 'dsn/table_routes.py', 'dsn/tables.py',
    'dsn/changes.py', 'dsn/deposit_checks.py', 'dsn/handovers.py',
    'dsn/address.py', 'dsn/bridge.py', 'dsn/call.py', 'dsn/endpoints.py', 'dsn/items.py', 'dsn/origination.py', 'dsn/outcome.py',
    'dsn/positions.py', 'dsn/rollup.py',
    'dsn/rollup_server.py', 'dsn/signers.py', 'dsn/stream.py', 'dsn/submission.py', 'dsn/tokens.py'],
  'js': ['package.json', 'errors.js', 'follow.js', 'index.d.ts', 'index.js', 'network.js', 'proof.js', 'server.js',
    'browser_store.js', 'call_records.js', 'file_store.d.ts', 'file_store.js', 'payments.js', 'time.js',
    'ed25519.js', 'ed25519_node.js',
    'call_status.js', 'keys.js', 'receivers.js',
    'fields.js', 'node_reader.js', 'stored_tables.js', 'table_routes.js', 'tables.js',
    'changes.js', 'deposit_checks.js', 'handovers.js',
    'address.js', 'arguments.js', 'call.js', 'endpoints.js', 'l1.js', 'origination.js', 'outcome.js', 'rollup.js', 'session.js', 'signers.js', 'stream.js',
    'items.js', 'positions.js', 'rollup_server.js', 'submission.js', 'tokens.js', 'withdrawals.js'],
}
  client_folder = meson.project_source_root() / 'clients' / language
  client_files = []
  foreach name : names
    client_files += client_folder / name
  endforeach
  client_archives += custom_target(output: 'client-' + language + '.tar.gz', input: client_files,
    command: ['tar', '--create', '--gzip', '--owner=0', '--group=0', '--transform=s,^,package/,',
      '--file=@OUTPUT@', '--directory=' + client_folder, names],
    install: true, install_dir: get_option('datadir') / 'dsn')
endforeach
installable += client_archives
