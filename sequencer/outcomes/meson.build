sequencer_outcomes_sources = files(
  'history.c',
  'json.c',
  'place.c',
  'reading.c',
  'store.c',
  'tags.c',
)
