/* Holds back a change that could take the deposits, until the exits that were asked for during its notice are complete.
 * docs/spec/upgrades.md, "Exits come first", has the argument.
 *
 *   notice ends --APPLYING--> the log is applied --SENDING--> all is in the outbox --PAYING--> all is paid: DONE
 *
 * Only the contract's acknowledgement shows that a withdrawal is paid, because the kernel cannot see when L1 cements. A message
 * that nobody acknowledges counts once it has expired: the application's own, and any under version 1 of the contract. L1 may never
 * pay a doubtful receiver (receivers.h), so the wait for one of those ends too.
 *
 * Each phase fixes what it waits for when it begins, so later traffic cannot prolong it. Only for a kernel that HAS_BRIDGE. */
#ifndef KERNEL_EXITS_H
#define KERNEL_EXITS_H

#include "common/format/format.h"

/* Outbox messages that may wait before ordered transactions pause: what ten levels send. */
#define EXITS_BACKLOG_MESSAGES_MAX 1000u

enum exits_progress {
    EXITS_DONE,
    EXITS_PENDING,
    EXITS_LACK_PREBLOCKS, /* nothing else is pending, but the committee can withhold them for ever */
};

/* At the beginning of each level from the end of the notice on. The progress is stored at `path`, which must be deleted with the
 * change. If `with_preblocks`, the pre-blocks that were accepted during the notice count like the log. */
enum exits_progress exits_advance(const char *path, bool with_preblocks, int32_t level);

/* The level at which a change lapses, whatever it still waits for. Whoever has announced it can leave a withdrawal unexecuted, and
 * could otherwise choose a moment at which users have long forgotten the notice. */
uint64_t exits_stale_level(uint64_t notice_ends);

/* Before the step of an item of the log is committed. Items never wait for the outbox, so what they add to the backlog does not
 * count against ordered transactions: anyone could otherwise pause those for ever. */
void exits_end_item(void);

/* The same for one message that a wrapped guest adds, for an item, to a backlog that is at its limit. */
void exits_excuse_message(void);

/* First in a run: true if ordered transactions must wait for the outbox. Never in a state ahead of L1, which sends nothing. */
bool exits_are_backlogged(void);

#endif
