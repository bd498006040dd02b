sequencer_source_sources = files(
  'consensus_client.c',
  'mock_consensus.c',
  'mock_record.c',
  'subdag_preblock.c',
)
