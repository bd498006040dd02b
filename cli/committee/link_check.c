#include "cli/committee/link_check.h"

#include <stdio.h>

#include "common/congestion.h"

/* Fewer lost packets say little about their share. A loss of 0.1 % already limits CUBIC between continents. */
#define LOST_PACKETS_MIN 10
#define LOST_PERCENT_MIN 0.05

#define NAMED_PEERS_MAX  6u
#define DETAIL_BYTES     24u

static bool lacks_bbr(char *ret_detail, const json_t *peer)
{
    static const char *const fields[] = {"bulk_congestion", "control_congestion"};

    if (!json_is_true(json_object_get(peer, "is_distant"))) return false;
    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
        const char *algorithm = json_string_value(json_object_get(peer, fields[i]));

        if (algorithm == NULL || algorithm[0] == '\0' || congestion_is_bbr(algorithm)) continue;
        (void)snprintf(ret_detail, DETAIL_BYTES, "%.16s", algorithm);
        return true;
    }
    return false;
}

static bool loses_packets(char *ret_detail, const json_t *peer)
{
    const json_int_t sent = json_integer_value(json_object_get(peer, "recent_packets"));
    const json_int_t lost = json_integer_value(json_object_get(peer, "recent_lost_packets"));

    if (lost < LOST_PACKETS_MIN || lost > sent) return false;
    const double percent = 100 * (double)lost / (double)sent;
    (void)snprintf(ret_detail, DETAIL_BYTES, "%.2f %%", percent);
    return percent >= LOST_PERCENT_MIN;
}

static const struct {
    bool (*has_fault)(char *ret_detail, const json_t *peer);
    const char *text;
    const char *remedy;
} faults[LINK_FAULTS] = {
    {lacks_bbr, "no BBR on the distant links to",
     "run modprobe tcp_bbr on the member's host, and give the node no --congestion"},
    {loses_packets, "packets are lost on the links to",
     "look for a full uplink or a faulty route, for example with mtr"},
};

struct link_finding link_check(const json_t *status,
                               const struct committee_file *file,
                               enum link_fault fault)
{
    struct link_finding finding = {.remedy = NULL};
    struct error_line before;
    const json_t *peer;
    size_t index, found = 0;

    CHECK(fault < LINK_FAULTS);
    (void)error_line_set(&finding.line, OK, "%s", faults[fault].text);
    json_array_foreach(json_object_get(status, "peers"), index, peer)
    {
        const json_int_t id = json_integer_value(json_object_get(peer, "id"));
        char detail[DETAIL_BYTES];

        if (id < 1 || id > file->committee.count || !json_is_true(json_object_get(peer, "up")))
            continue;
        if (!faults[fault].has_fault(detail, peer) || ++found > NAMED_PEERS_MAX) continue;
        before = finding.line;
        (void)error_line_set(&finding.line, OK, "%s%s %s (%s)", before.text, found > 1 ? "," : "",
                             file->entries[id - 1].name, detail);
    }
    before = finding.line;
    if (found > NAMED_PEERS_MAX)
        (void)error_line_set(&finding.line, OK, "%s and %zu more", before.text,
                             found - NAMED_PEERS_MAX);
    if (found > 0) finding.remedy = faults[fault].remedy;
    return finding;
}
