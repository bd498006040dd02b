sequencer_rollup_sources = files(
  'client.c',
  'constants.c',
  'copy.c',
  'heads.c',
  'hex_stream.c',
  'json_items.c',
  'log.c',
  'monitor.c',
  'protocol.c',
  'state.c',
  'values.c',
)
