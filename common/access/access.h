/* Who may do what, on every port and from every program.
 *
 *   servers   guard.h          a request's token, and limits of its address
 *             files.h          the files that say who may, read together at the start and at SIGHUP
 *             token_table.h    bearer tokens and their rights     allow_list.h      submitters by their keys
 *             rate_limit.h     limits per address and per key     replay_window.h   an envelope's nonce, once
 *   clients   client_access.h  what a program trusts and shows     system_roots.h    the authorities that the system trusts
 *   both      tls_files.h      certificates and roots from PEM files
 *             admitted.h       tokens from a client's key          member_certificate.h   TLS from a member's network key */
#ifndef COMMON_ACCESS_ACCESS_H
#define COMMON_ACCESS_ACCESS_H

#include "common/access/allow_list.h"
#include "common/access/client_access.h"
#include "common/access/files.h"
#include "common/access/guard.h"
#include "common/access/rate_limit.h"
#include "common/access/replay_window.h"
#include "common/access/system_roots.h"
#include "common/access/tls_files.h"
#include "common/access/token_table.h"

#endif
