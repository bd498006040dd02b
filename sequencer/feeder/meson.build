sequencer_feeder_sources = files(
  'feeder.c',
  'page_index.c',
)
feeder_main = files('main.c')
