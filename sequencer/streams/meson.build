sequencer_streams_sources = files(
  'audience.c',
  'relay.c',
)
