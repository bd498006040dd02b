/* A network with an election, whose keys the test has. Members and candidates are known by ids. Views are of memory that
 * the next call overwrites. */
#ifndef TESTS_UNIT_COMMON_ELECTION_SAMPLE_H
#define TESTS_UNIT_COMMON_ELECTION_SAMPLE_H

#include "common/election/election.h"

#define SAMPLE_IDS 128u
#define SAMPLE_TEZ UINT64_C(1000000)

extern struct network sample_network;

/* Seats of stake 1, bonds of at least 100 tez, periods of a day, and both namespaces wrapped. */
struct election_terms sample_terms(uint8_t seats);

/* Signed for the contract of sample_terms. Even ids have an IPv4 address, and odd ones IPv6. */
const struct election_entry *sample_entry(uint32_t id);
const struct secret_key *sample_key(uint32_t id);
const struct secret_key *sample_network_key(uint32_t id);
uint32_t sample_id(const struct public_key *key);

/* Appends a member of stake 1. */
void sample_add(struct committee_file *file, uint32_t id, bool is_elected);

/* A new network, in which a handover has set these terms, lanes, a header limit and two namespaces with quotas. Its ids
 * are 0, 1 and so on, the appointed members first. */
void sample_begin(uint32_t appointed, uint32_t elected, const struct election_terms *terms);

/* To this file as the next epoch's. */
const struct change *sample_change(struct committee_file *next, struct upgrade upgrade);

/* Under the newest terms. The rules must allow it. */
const struct change *sample_step(authority_t leaver,
                                 const struct election_entry *newcomer,
                                 uint64_t period);

/* Signed by the members of these bits, with their signing keys. */
const struct motion *sample_motion(const struct change *change,
                                   uint64_t signers,
                                   enum crypto_scope scope);

void sample_hand_over(const struct change *change);

/* The example of "terms", "entry", "ballot" or "step". It begins a network of four appointed and two elected members. */
struct bytes sample_bytes(const char *format);

#endif
