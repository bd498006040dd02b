/* The file `executed-N` of a data directory: the batch numbers that epoch N executed, for each of its members. It is
 * written when the epoch has ended, and outlives the epoch's store.
 *
 *   version u8 = 1 | committee digest 32 | vec<vec<u8>>, a struct executed for each member | BLAKE2b of all that 32 */
#ifndef CONSENSUS_NODE_EPOCHS_EXECUTED_FILE_H
#define CONSENSUS_NODE_EPOCHS_EXECUTED_FILE_H

#include "common/config/config.h"
#include "consensus/succession/succession.h"

/* `executed` has an entry for each member. ERR_IO. */
enum status executed_file_write(const char *directory,
                                const struct committee *committee,
                                const struct executed *executed,
                                struct error_line *error);

/* Appends the encoded numbers of one member. ERR_NOT_FOUND: there is no such file or member. Else ERR_IO or ERR_CORRUPT
 * with a line. */
enum status executed_file_read(struct writer *writer,
                               const char *directory,
                               const struct committee *committee,
                               authority_t member,
                               struct error_line *error);

#endif
