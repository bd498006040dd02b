sequencer_feeder_sources = files(
  'feeder.c',
  'gateways.c',
  'page_index.c',
)
feeder_main = files('main.c')
