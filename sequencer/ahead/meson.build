sequencer_ahead_sources = files(
  'ahead.c',
  'optimistic.c',
  'resume.c',
  'start.c',
  'state_saver.c',
  'state_store.c',
)
