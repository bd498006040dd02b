# What the kernels depend on. The script that builds them, in ../meson.build, has the list of their sources.
kernel_sources = files('apps/installer.c')
kernel_wrapper_sources = []
foreach source : run_command(files('../../scripts/build_kernel.sh'), '--sources', check: true).stdout().split()
  if source.contains('/wrapper/')
    kernel_wrapper_sources += files('../..' / source)
  else
    kernel_sources += files('../..' / source)
  endif
endforeach
kernel_headers = application_headers + common_wallet_sources + common_tables_sources + common_tables_headers + \
  common_wrapped_header + files(
  '../../common/format/governance.h',
  '../../common/format/seat_terms.h',
  '../../common/format/upgrade_records.h',
  '../../scripts/kernel_meter.py',
  'apply.h',
  'apps/builtin.h',
  'apps/outbox.h',
  'byte_order.h',
  'blake2b.h',
  'bridge.h',
  'bridge_format.h',
  'bundle.h',
  'chain.h',
  'config.h',
  'dsn_kernel.h',
  'exits.h',
  'governance.h',
  'handover.h',
  'host.h',
  'inbox.h',
  'module.h',
  'pace.h',
  'pages.h',
  'receivers.h',
  'results.h',
  'runtime/boundary.h',
  'runtime/calls.h',
  'runtime/fault.h',
  'runtime/fees.h',
  'runtime/heap.h',
  'runtime/journal.h',
  'runtime/layout.h',
  'runtime/migration.h',
  'runtime/records.h',
  'runtime/report.h',
  'runtime/runtime.h',
  'runtime/sandbox.h',
  'runtime/spent.h',
  'runtime/timers.h',
  'runtime/trial.h',
  'settings.h',
  'shim/small_field.h',
  'slots.h',
  'storage.h',
  'successor.h',
  'tables/bulk.h',
  'tables/cache.h',
  'tables/ids.h',
  'tables/match.h',
  'tables/moved.h',
  'tables/requests.h',
  'tables/tables.h',
  'tables/tree.h',
  'upgrade.h',
  'upgrade_failure.h',
  'verify.h',
  'withdrawal_message.h',
  'withdrawals.h',
  'work.h',
  'wrapper_hooks.h',
)

# Built only to wasm32.
wrapper_files = kernel_wrapper_sources + files(
  'wrapper/clock.h',
  'wrapper/delayed.h',
  'wrapper/environment.h',
  'wrapper/factor.h',
  'wrapper/guest.h',
  'wrapper/level.h',
  'wrapper/life.h',
  'wrapper/offer.h',
  'wrapper/outbox.h',
  'wrapper/plan.h',
  'wrapper/pointers.h',
  'wrapper/progress.h',
  'wrapper/queue.h',
  'wrapper/root.h',
  'wrapper/run_limits.h',
  'wrapper/setup.h',
  'wrapper/undo.h',
)

kernel_wallets_sources = files('wallets/ecdsa_p256.c', 'wallets/ecdsa_secp256k1.c', 'wallets/ed25519.c',
  'wallets/ed25519_scalar.c', 'wallets/ethereum.c', 'wallets/wallets.c')
kernel_wallets_host_charge = files('wallets/host_charge.c')
kernel_wallets_files = kernel_wallets_sources + files('wallets/ed25519_field.h', 'wallets/ed25519_scalar.h',
  'wallets/schemes.h', 'wallets/wallets.h', '../../scripts/kernel_curves.sh', '../../scripts/kernel_multiples.py')
kernel_sources += kernel_wallets_files
