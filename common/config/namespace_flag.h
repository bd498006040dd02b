/* The flag --namespace, for a table of config_field. `type` has a member `uint32_t namespace`. */
#ifndef COMMON_CONFIG_NAMESPACE_FLAG_H
#define COMMON_CONFIG_NAMESPACE_FLAG_H

#include "common/config/config.h"

/* clang-format off */
#define NAMESPACE_FIELD(type)                                                              \
    {"namespace", CONFIG_U32, offsetof(type, namespace), "0", 0, NAMESPACES_MAX - 1, NULL, \
     "the rollup's namespace, if the committee serves several", 0}
/* clang-format on */

#endif
