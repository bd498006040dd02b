# Freestanding: the kernel compiles the same files to wasm32. crypto_* and check_failed come from the program.
common_format_sources = files(
  'batch.c',
  'bcs.c',
  'bytes.c',
  'change.c',
  'codec.c',
  'committee.c',
  'envelope.c',
  'micheline.c',
  'page.c',
  'preblock.c',
  'signed_call.c',
  'status_text.c',
  'votes.c',
)
common_format = static_library('common_format', common_format_sources, include_directories: root)
common_format_dep = declare_dependency(link_with: common_format, include_directories: root)
