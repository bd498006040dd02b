# The committee of `dsn-sequencer --mock-consensus`. sequencer/meson.build makes the library.
mock_committee_sources = files(
  'mock_consensus.c',
  'mock_record.c',
)
