# Around a kernel that runs natively. ../meson.build makes the libraries and the program.
rollup_host_sources = files(
  'base58.c',
  'calls.c',
  'durable.c',
  'durable_node.c',
  'engine.c',
  'kernel_compile.c',
  'kernel_file.c',
  'kernel_imports.c',
  'kernel_module.c',
  'kernel_scan.c',
  'pack.c', 'first_layout.c',
  'pvm.c',
)

# The local rollup node.
rollup_node_sources = files(
  'batcher.c',
  'dal.c',
  'faults.c',
  'ledger.c',
  'local_rollup.c',
  'preimages.c',
  'rollup_node.c',
  'rollup_record.c',
  'rollup_store.c',
  'rpc.c',
  'rpc_blocks.c',
  'rpc_commitments.c', 'rpc_dal.c',
  'rpc_faults.c',
  'rpc_health.c',
  'rpc_ledger.c',
)
rollup_main = files('main.c')
