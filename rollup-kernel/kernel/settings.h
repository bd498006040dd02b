/* How payload comes, and its change: by a quorum's certificate, never by a poster.
 *
 *   05 settings   until level u32 | settings | quorum
 *
 * The quorum signs (scope 15) BLAKE2b-256 of 05 | rollup address 20 | until | settings, so that nothing holds for another
 * rollup of the same committee. The number must be the last one's plus 1, and the level at most `until`: a certificate is
 * used once, and cannot be kept for a bad day. What lets rollup nodes do with less (mode inbox, fewer publishers or
 * slots) holds at once. All else waits for `notice` levels of the settings in force: a node that then lacks a DAL node, or a
 * feeder, stops at the first question. A change that comes meanwhile takes the place of one that waits. */
#ifndef KERNEL_SETTINGS_H
#define KERNEL_SETTINGS_H

#include "rollup-kernel/kernel/config.h"

/* What /settings holds. */
void settings_read(struct config_settings *ret_settings);

/* Levels that a new kernel or more demanding settings wait. Either can take the deposits (settings by stopping the honest
 * staker's node), so with a bridge no quorum can make this shorter than the time that users need to exit. */
uint64_t settings_notice(const struct config_settings *settings);

/* Levels that a replacement of the committee waits (successor.h): 2T, or without a bridge the notice, up to a day. */
uint64_t settings_replacement_levels(void);

/* For a new committee, which has none of the old one's publishers. Settings that wait are cancelled. */
void settings_return_to_inbox(void);

/* First in a level: what has waited for its notice, and with a bridge for the exits (exits.h), comes into force, or lapses
 * if that took too long. A governed rollup leaves the mode `reveal`, however it came there. */
void settings_begin_level(int32_t level);

/* A message's body, behind its tag. */
void settings_take(struct bytes body, const struct committee *committee, int32_t level);

#endif
