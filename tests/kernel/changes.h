/* What a quorum changes in the rollup of border.h: its kernel and its settings. */
#ifndef TESTS_KERNEL_CHANGES_H
#define TESTS_KERNEL_CHANGES_H

#include "tests/kernel/border.h"

/* Where the pages of the announced kernel are. */
#define PAGES "/pages/18446744073709551611"

/* The section without which a kernel for an application activates no file. use_kernel adds it. */
#define DECLARATION "\0\24\13dsn-upgrade\1\0\0\0\0\0\0\0"

/* Chooses the next kernel: any bytes, or the kernel of this build with a section that pads it to `len`, at least 60,000. Of one
 * that is too long, the part that fits is a kernel. */
void use_file(const void *data, size_t len);
void use_kernel(uint32_t len);
extern uint8_t next_root[32];

bool is_upgraded(void);

/* These add messages to the next level. */
enum flaw { NONE, EXPIRED, OTHER_ROLLUP, OTHER_SCOPE, FEW, SHORT, TINY, LONG, FLAWS };
void announce(uint64_t number, enum flaw flaw);
void post_pages(int first);
void hand_over(const uint8_t *rollup);
void change_notice(uint32_t notice);
void set_notice_by(uint64_t number, uint32_t notice);
void from_bridge(struct blob *micheline); /* takes the blob */
void from_contract(uint8_t sender,
                   struct blob *micheline); /* each byte of whose hash is `sender` */

/* Announces, and runs levels. Without a bridge, the kernel is ripe in the next one. */
void make_ready(uint64_t number);

/* Runs a level. If the next kernel starts in it or the first returns, `attach` gives the machine its code, which saves compiling it. */
void level_with(void (*attach)(struct pvm *pvm, engine_entry *entry), engine_entry *next);

#endif
