# The local rollup node. rollup-kernel/meson.build makes the library and the program.
rollup_node_sources = files(
  'batcher.c',
  'contract_messages.c',
  'contract_storage.c',
  'dal.c',
  'faults.c',
  'kernel_log.c',
  'ledger.c',
  'local_rollup.c',
  'outbox_message.c',
  'rollup_node.c',
  'rollup_record.c',
  'rollup_store.c',
  'rpc.c',
  'rpc_blocks.c',
  'rpc_commitments.c', 'rpc_dal.c',
  'rpc_faults.c',
  'rpc_format.c',
  'rpc_health.c',
  'rpc_ledger.c',
  'seats.c',
)
rollup_main = files('main.c')
