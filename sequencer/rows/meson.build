sequencer_rows_sources = files(
  'cursor.c',
  'fields.c',
  'compat/old_paths.c',
  'scan.c',
  'storage.c',
)
