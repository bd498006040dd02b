/* Binds the rules of a network's first epoch to its id: the commit rule, lanes, header_bytes and quotas.
 *
 * The committee's digest covers the id, but not these fields, and no handover signs the first file. The invariant: two first
 * files with one bound id that both pass network_id_check have the same rules. docs/spec/formats.md#the-networks-identifier. */
#ifndef COMMON_MEMBERSHIP_NETWORK_ID_H
#define COMMON_MEMBERSHIP_NETWORK_ID_H

#include "common/membership/committee_file.h"

/* For a new network with a random id. A file that sets none of the rules keeps that id. Call committee_finish afterwards. */
void network_id_bind(struct committee_file *file);

/* For the file with which a program begins. ERR_CONFIG: it has rules that its id does not cover, or lacks some that it does. */
enum status network_id_check(const struct committee_file *file,
                             const char *path,
                             struct error_line *error);

#endif
