# What applications are written against; ../kernel is below it, or is built for one: application.mk.
application_headers = files('application.h', 'calls.h', 'migration.h', 'tables.h', 'timers.h', 'tokens.h')

sdk_directory = 'lib/dsn/sdk'

# What kernel/runtime needs natively: all of it except the sandbox, and wallets without cryptography.
runtime_native_sources = files('../kernel/runtime/calls.c', '../kernel/runtime/entry.c', '../kernel/runtime/fees.c',
  '../kernel/runtime/journal.c', '../kernel/runtime/report.c', '../kernel/runtime/runtime.c', '../kernel/runtime/spent.c',
  '../../tests/application/sandbox.c', '../../tests/application/wallets.c', '../kernel/runtime/fault.c',
  '../kernel/runtime/layout.c', '../kernel/runtime/migration.c', '../kernel/runtime/timers.c', '../kernel/tables/bulk.c')
runtime_native_sources += common_tables_sources + files('../kernel/apps/tables.c', '../kernel/tables/cache.c',
  '../kernel/tables/ids.c', '../kernel/tables/moved.c', '../kernel/tables/requests.c', '../kernel/tables/tables.c',
  '../kernel/tables/tree.c', '../kernel/tables/match.c', '../kernel/runtime/trial.c')

# Authors link this into their applications' tests, so it is built without DSN's own tests too.
application_testing = static_library('application_testing', '../../tests/application/testing.c',
  '../../tests/application/checked/place.c', '../../tests/application/checked/rows.c',
  '../../tests/application/calls.c', runtime_native_sources, common_wallet_sources,
  '../kernel/apps/outbox.c', '../kernel/apps/state.c', '../kernel/storage.c',
  '../kernel/bridge.c', '../kernel/receivers.c', '../kernel/withdrawal_message.c', '../kernel/withdrawals.c', '../kernel/work.c',
  '../kernel/pace.c', '../kernel/upgrade_failure.c',
  '../kernel/blake2b.c', '../kernel/results.c', '../host/durable.c', '../host/durable_node.c',
  '../../common/crypto/sodium.c', common_format_sources, link_whole: common_ed25519, c_args: '-DAPPLICATION_TESTING',
  include_directories: root, dependencies: [sodium, rhash_source], override_options: 'b_sanitize=none',
  install: true, install_dir: sdk_directory / 'rollup-kernel/application')
