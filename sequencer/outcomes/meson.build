sequencer_outcomes_sources = files(
  'changes.c',
  'cursor_name.c',
  'header.c',
  'history.c',
  'json.c',
  'place.c',
  'reading.c',
  'row.c',
  'store.c',
  'tags.c',
)
