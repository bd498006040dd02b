/* What the files of dsn doctor share: its state, and the lines that it prints. */
#ifndef CLI_COMMITTEE_DOCTOR_H
#define CLI_COMMITTEE_DOCTOR_H

#include <stdarg.h>
#include <stdio.h>

#include "cli/committee/roll_call.h"
#include "consensus/node/check.h"

struct doctor_settings {
    char *committee;
    char *key;
    char *signer;
    char *network_key;
    char *data_dir;
    struct address listen[5];
    struct config_list retain_for;
    char *bridge_node_url;
    char *bridge_log;
    char *rollup_node_url;
    struct config_list namespace_rollups;
    char *l1_node_url;
    uint64_t timeout;
    bool tls;
    char *tls_ca;
    char *node_token_file;
    char *admitted;
    char *accepted_tokens;
    char *tls_certificate;
};

struct doctor {
    struct doctor_settings settings;
    struct network network;
    struct client_access access;
    struct check_report node;
    struct answer answers[AUTHORITIES_MAX];
    authority_t self; /* AUTHORITIES_MAX: not known */
    bool has_findings;
};

/* Members' words, too: without what could drive a terminal. */
static inline void say(const char *verdict, const char *what, const char *format, va_list arguments)
{
    char text[sizeof(struct error_line)];
    struct error_line line;

    vsnprintf(text, sizeof text, format, arguments);
    (void)error_line_set(&line, OK, "%s", text);
    printf("%-6s %-10s %s\n", verdict, what, line.text);
}

static inline void good(const char *what, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
static inline void good(const char *what, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    say("ok", what, format, arguments);
    va_end(arguments);
}

static inline void note(const char *what, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
static inline void note(const char *what, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    say("note", what, format, arguments);
    va_end(arguments);
}

/* `remedy`: what to do. */
static inline void wrong(struct doctor *doctor,
                         const char *what,
                         const char *remedy,
                         const char *format,
                         ...) __attribute__((format(printf, 4, 5)));
static inline void wrong(struct doctor *doctor,
                         const char *what,
                         const char *remedy,
                         const char *format,
                         ...)
{
    va_list arguments;

    va_start(arguments, format);
    say("WRONG", what, format, arguments);
    va_end(arguments);
    printf("%-17s -> %s\n", "", remedy);
    doctor->has_findings = true;
}

/* Where the node listens, as dsn-node decides it. `port` is an index of `listen`. */
#define DOCTOR_HTTP_PORT 4u
struct address doctor_own_address(const struct doctor *doctor, size_t port);

/* Fills `answers`, with the TLS and the credentials that the node's settings imply. */
void doctor_call_members(struct doctor *doctor);

void doctor_check_offline_key(struct doctor *doctor);

/* The rollup nodes of each namespace, with their bridges and Tezos' constants. */
void doctor_check_rollups(struct doctor *doctor);

#endif
