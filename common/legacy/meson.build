# Read-only decoders for the formats of release 5b4c319.
common_legacy = static_library('common_legacy', 'signed.c', 'stored.c', include_directories: root)
