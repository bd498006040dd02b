/* How stored data and other programs say which network they belong to, and the comparison that all programs use.
 *
 *   binary   id 32 | epoch u64 LE | committee digest 32
 *   text     ID/EPOCH/COMMITTEE, or ID alone; hex, decimal, hex
 *
 * The id never changes. The digest tells apart two committee files with the same id, and counts only if the epochs are equal. */
#ifndef COMMON_CONFIG_NETWORK_NAME_H
#define COMMON_CONFIG_NETWORK_NAME_H

#include "common/config/error_line.h"
#include "common/lineage.h"

#define NETWORK_NAME_BYTES      (32u + 8u + 32u)
#define NETWORK_NAME_TEXT_BYTES (64u + 1u + 20u + 1u + 64u + 1u)

struct network_name {
    struct digest id; /* `network` in committee.json */
    uint64_t epoch;
    struct digest committee; /* of that epoch; zero: not named */
};

struct network_name network_name_of(const struct committee *committee);

/* The lineage's name for that epoch, or for its first if it does not know that one. */
struct network_name network_name_at(const struct lineage *lineage, uint64_t epoch);

void network_name_encode(struct writer *writer, const struct network_name *name);
void network_name_decode(struct network_name *ret, struct reader *reader);
void network_name_format(char ret[NETWORK_NAME_TEXT_BYTES], const struct network_name *name);
bool network_name_parse(struct network_name *ret, struct bytes text);

/* ERR_CONFIG, with the line "SUBJECT belongs to network ...; expected network ...". */
enum status network_name_check(const struct network_name *found,
                               const struct network_name *expected,
                               const char *subject,
                               struct error_line *error);

/* ---- rollups --------------------------------------------------------------------------------- */

/* A kernel stores the committee of each epoch. For printf, with the epoch as unsigned long long. */
#define ROLLUP_COMMITTEE_KEY "/authorities/%llu"

/* `hex` is that value for the epoch of `expected`; NULL if the rollup has none. With a line: ERR_CONFIG as above, or
 * ERR_NOT_FOUND if it is no committee, as before the kernel's first run. */
enum status network_check_rollup(const char *hex,
                                 const struct committee *expected,
                                 struct error_line *error);

/* A kernel above namespace 0 starts in a later epoch, and stores: chain id 32 | namespace u8. */
#define ROLLUP_NAMESPACE_KEY "/namespace"

/* The key under which a rollup of this namespace names its network, and network_check_rollup for that value. */
#define ROLLUP_IDENTITY_KEY_BYTES 40u
void network_rollup_key(char ret[ROLLUP_IDENTITY_KEY_BYTES],
                        const struct committee *first,
                        namespace_t ns);
enum status network_check_rollup_of(const char *hex,
                                    const struct committee *first,
                                    namespace_t ns,
                                    struct error_line *error);

#endif
