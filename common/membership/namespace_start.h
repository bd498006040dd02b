/* Where the chain of a namespace starts. Its rollup's kernel is packed with that epoch's committee. */
#ifndef COMMON_MEMBERSHIP_NAMESPACE_START_H
#define COMMON_MEMBERSHIP_NAMESPACE_START_H

#include "common/membership/network.h"

/* The committee of the first epoch that has the namespace; it lives as long as the network. If no known epoch has it, this
 * blocks and asks the members. With a line about --namespace: ERR_CONFIG if they do not know it, ERR_IO if none answers. */
enum status namespace_start(const struct committee **ret_committee,
                            struct network *network,
                            namespace_t ns,
                            struct error_line *error);

#endif
