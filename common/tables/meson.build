# Freestanding: kernels with an application compile the same files to wasm32.
common_tables_sources = files('page.c', 'reader.c', 'schema.c')
common_tables_headers = files('ids.h', 'page.h', 'reader.h', 'record.h', 'schema.h', 'tables.h')
common_tables = static_library('common_tables', common_tables_sources, include_directories: root)
