sequencer_rows_sources = files(
  'changed.c',
  'cursor.c',
  'difference.c',
  'fields.c',
  'kept.c',
  'old_paths.c',
  'scan.c',
  'storage.c',
)
