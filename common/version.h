/* Which sources a program was built from. The version is DSN_VERSION, from the top meson.build. */
#ifndef COMMON_VERSION_H
#define COMMON_VERSION_H

/* Twelve hex digits, or "unknown". Only the installed programs link the generated definition
 * (scripts/commit.py), so a new commit relinks no test. */
const char *version_commit(void);

/* The line of --version: "dsn 0.2.0+commit.0123456789ab". Scripts rely on one word after the name. */
void version_print(const char *program);

#endif
