sequencer_chain_sources = files(
  'chain.c',
)
