sequencer_rows_sources = files(
  'fields.c',
  'old_paths.c',
  'scan.c',
  'storage.c',
)
