/* Options. Most of them only tune RocksDB's speed, and are ignored. */
#include <stdlib.h>

#include "tests/system/disk/rocksdb/internal.h"

#define DEFAULT_MEMTABLE_BYTES (64u << 20)
#define READ_TIER_MEMTABLE     3

/* ---- of a database --------------------------------------------------------------------------- */

rocksdb_options_t *rocksdb_options_create(void)
{
    rocksdb_options_t *options = sim_allocate(sizeof *options);

    options->recovery_mode = rocksdb_point_in_time_recovery;
    options->memtable_bytes = DEFAULT_MEMTABLE_BYTES;
    return options;
}

void rocksdb_options_set_create_if_missing(rocksdb_options_t *options, unsigned char value)
{
    options->creates = value;
}

void rocksdb_options_set_error_if_exists(rocksdb_options_t *options, unsigned char value)
{
    options->refuses_existing = value;
}

void rocksdb_options_set_create_missing_column_families(rocksdb_options_t *options,
                                                        unsigned char value)
{
    options->creates_families = value;
}

void rocksdb_options_set_wal_recovery_mode(rocksdb_options_t *options, int mode)
{
    options->recovery_mode = mode;
}

void rocksdb_options_set_write_buffer_size(rocksdb_options_t *options, size_t bytes)
{
    options->memtable_bytes = bytes;
}

/* Only rocksdb_create_mem_env makes an environment here. */
void rocksdb_options_set_env(rocksdb_options_t *options, rocksdb_env_t *environment)
{
    options->is_in_memory = environment != NULL;
}

void rocksdb_get_options_from_string(const rocksdb_options_t *base_options,
                                     const char *opts_str,
                                     rocksdb_options_t *new_options,
                                     char **errptr)
{
    (void)errptr;
    CHECK(base_options == new_options && strcmp(opts_str, "allow_fallocate=false") == 0);
}

/* ---- of a read or a write -------------------------------------------------------------------- */

rocksdb_readoptions_t *rocksdb_readoptions_create(void)
{
    return sim_allocate(sizeof(rocksdb_readoptions_t));
}

void rocksdb_readoptions_set_iterate_lower_bound(rocksdb_readoptions_t *options,
                                                 const char *key,
                                                 size_t len)
{
    options->from = bytes_of_chars(key, len);
}

void rocksdb_readoptions_set_iterate_upper_bound(rocksdb_readoptions_t *options,
                                                 const char *key,
                                                 size_t len)
{
    options->before = bytes_of_chars(key, len);
}

void rocksdb_readoptions_set_read_tier(rocksdb_readoptions_t *options, int tier)
{
    options->reads_only_memtable = tier == READ_TIER_MEMTABLE;
}

rocksdb_writeoptions_t *rocksdb_writeoptions_create(void)
{
    return sim_allocate(sizeof(rocksdb_writeoptions_t));
}

void rocksdb_writeoptions_set_sync(rocksdb_writeoptions_t *options, unsigned char value)
{
    options->syncs = value;
}

void rocksdb_writeoptions_disable_WAL(rocksdb_writeoptions_t *options, int disable)
{
    options->skips_log = disable != 0;
}

/* ---- objects without content ----------------------------------------------------------------- */

rocksdb_block_based_table_options_t *rocksdb_block_based_options_create(void)
{
    return sim_allocate(1);
}

rocksdb_cache_t *rocksdb_cache_create_lru(size_t capacity)
{
    (void)capacity;
    return sim_allocate(1);
}

rocksdb_compactionfilter_t *rocksdb_compactionfilter_create(
    void *state,
    void (*destructor)(void *),
    unsigned char (*filter)(void *,
                            int,
                            const char *,
                            size_t,
                            const char *,
                            size_t,
                            char **,
                            size_t *,
                            unsigned char *),
    const char *(*name)(void *))
{
    (void)state, (void)destructor, (void)filter, (void)name;
    return sim_allocate(1);
}

rocksdb_env_t *rocksdb_create_mem_env(void)
{
    return sim_allocate(1);
}

rocksdb_filterpolicy_t *rocksdb_filterpolicy_create_bloom(double bits)
{
    (void)bits;
    return NULL;
}

rocksdb_filterpolicy_t *rocksdb_filterpolicy_create_bloom_full(double bits)
{
    (void)bits;
    return NULL;
}

rocksdb_flushoptions_t *rocksdb_flushoptions_create(void)
{
    return sim_allocate(1);
}

/* clang-format off */
/* NOLINTBEGIN(bugprone-macro-parentheses): the arguments are types */
#define FREED(name, object, parameter) void name(object *parameter) { free(parameter); }
FREED(rocksdb_block_based_options_destroy, rocksdb_block_based_table_options_t, options)
FREED(rocksdb_cache_destroy, rocksdb_cache_t, cache)
FREED(rocksdb_compactionfilter_destroy, rocksdb_compactionfilter_t, object)
FREED(rocksdb_env_destroy, rocksdb_env_t, object)
FREED(rocksdb_flushoptions_destroy, rocksdb_flushoptions_t, object)
FREED(rocksdb_options_destroy, rocksdb_options_t, object)
FREED(rocksdb_readoptions_destroy, rocksdb_readoptions_t, object)
FREED(rocksdb_writeoptions_destroy, rocksdb_writeoptions_t, object)

#define IGNORED(name, object, type, parameter) void name(object *options, type parameter) { (void)options, (void)parameter; }
IGNORED(rocksdb_block_based_options_set_block_cache, rocksdb_block_based_table_options_t, rocksdb_cache_t *, block_cache)
IGNORED(rocksdb_block_based_options_set_cache_index_and_filter_blocks, rocksdb_block_based_table_options_t, unsigned char, value)
IGNORED(rocksdb_block_based_options_set_checksum, rocksdb_block_based_table_options_t, char, value)
IGNORED(rocksdb_block_based_options_set_filter_policy, rocksdb_block_based_table_options_t, rocksdb_filterpolicy_t *, filter_policy)
IGNORED(rocksdb_block_based_options_set_format_version, rocksdb_block_based_table_options_t, int, value)
IGNORED(rocksdb_flushoptions_set_wait, rocksdb_flushoptions_t, unsigned char, value)
IGNORED(rocksdb_options_set_allow_concurrent_memtable_write, rocksdb_options_t, unsigned char, value)
IGNORED(rocksdb_options_set_arena_block_size, rocksdb_options_t, size_t, value)
IGNORED(rocksdb_options_set_atomic_flush, rocksdb_options_t, unsigned char, value)
IGNORED(rocksdb_options_set_blob_compression_type, rocksdb_options_t, int, val)
IGNORED(rocksdb_options_set_blob_file_size, rocksdb_options_t, uint64_t, val)
IGNORED(rocksdb_options_set_block_based_table_factory, rocksdb_options_t, rocksdb_block_based_table_options_t *, table_options)
IGNORED(rocksdb_options_set_bytes_per_sync, rocksdb_options_t, uint64_t, value)
IGNORED(rocksdb_options_set_compaction_filter, rocksdb_options_t, rocksdb_compactionfilter_t *, value)
IGNORED(rocksdb_options_set_compression, rocksdb_options_t, int, value)
IGNORED(rocksdb_options_set_db_write_buffer_size, rocksdb_options_t, size_t, value)
IGNORED(rocksdb_options_set_enable_blob_files, rocksdb_options_t, unsigned char, val)
IGNORED(rocksdb_options_set_info_log_level, rocksdb_options_t, int, value)
IGNORED(rocksdb_options_set_keep_log_file_num, rocksdb_options_t, size_t, value)
IGNORED(rocksdb_options_set_level_compaction_dynamic_level_bytes, rocksdb_options_t, unsigned char, value)
IGNORED(rocksdb_options_set_manifest_preallocation_size, rocksdb_options_t, size_t, value)
IGNORED(rocksdb_options_set_max_background_jobs, rocksdb_options_t, int, value)
IGNORED(rocksdb_options_set_max_bytes_for_level_base, rocksdb_options_t, uint64_t, value)
IGNORED(rocksdb_options_set_max_file_opening_threads, rocksdb_options_t, int, value)
IGNORED(rocksdb_options_set_max_log_file_size, rocksdb_options_t, size_t, value)
IGNORED(rocksdb_options_set_max_manifest_file_size, rocksdb_options_t, size_t, value)
IGNORED(rocksdb_options_set_max_open_files, rocksdb_options_t, int, value)
IGNORED(rocksdb_options_set_max_total_wal_size, rocksdb_options_t, uint64_t, n)
IGNORED(rocksdb_options_set_max_write_buffer_number, rocksdb_options_t, int, value)
IGNORED(rocksdb_options_set_min_blob_size, rocksdb_options_t, uint64_t, val)
IGNORED(rocksdb_options_set_paranoid_checks, rocksdb_options_t, unsigned char, value)
IGNORED(rocksdb_options_set_recycle_log_file_num, rocksdb_options_t, size_t, value)
IGNORED(rocksdb_options_set_skip_stats_update_on_db_open, rocksdb_options_t, unsigned char, val)
IGNORED(rocksdb_options_set_stats_dump_period_sec, rocksdb_options_t, unsigned, value)
IGNORED(rocksdb_options_set_stats_persist_period_sec, rocksdb_options_t, unsigned, value)
IGNORED(rocksdb_options_set_target_file_size_base, rocksdb_options_t, uint64_t, value)
IGNORED(rocksdb_options_set_use_direct_io_for_flush_and_compaction, rocksdb_options_t, unsigned char, value)
IGNORED(rocksdb_options_set_wal_bytes_per_sync, rocksdb_options_t, uint64_t, value)
IGNORED(rocksdb_options_set_wal_compression, rocksdb_options_t, int, value)
IGNORED(rocksdb_readoptions_set_fill_cache, rocksdb_readoptions_t, unsigned char, value)
/* NOLINTEND(bugprone-macro-parentheses) */
/* clang-format on */
