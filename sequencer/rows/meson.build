sequencer_rows_sources = files(
  'cursor.c',
  'fields.c',
  'kept.c',
  'old_paths.c',
  'scan.c',
  'storage.c',
)
