#include "consensus/order/reports.h"

static stake_t stake_at(const struct reports *reports,
                        const struct committee *committee,
                        uint64_t count)
{
    stake_t stake = 0;

    for (uint32_t a = 0; a < committee->count; a++)
        if (reports->highest[a] >= count) stake += committee->members[a].stake;
    return stake;
}

bool reports_is_news(const struct reports *reports, authority_t author, uint64_t report)
{
    return report > reports->highest[author] && report > reports->delayed;
}

void reports_add(struct reports *reports,
                 const struct committee *committee,
                 authority_t author,
                 uint64_t report)
{
    if (!reports_is_news(reports, author, report)) return;
    reports->members = committee->count;
    reports->highest[author] = report;
    for (uint32_t a = 0; a < committee->count; a++) {
        const uint64_t count = reports->highest[a];

        if (count > reports->delayed && stake_at(reports, committee, count) >= committee->validity)
            reports->delayed = count;
    }
}

void reports_forget(struct reports *reports)
{
    memset(reports->highest, 0, sizeof reports->highest);
}

void reports_encode(struct writer *writer, const struct reports *reports)
{
    if (reports->members == 0) return;
    writer_u64(writer, reports->delayed);
    bcs_write_length(writer, reports->members);
    for (uint32_t a = 0; a < reports->members; a++)
        writer_u64(writer, reports->highest[a]);
}

void reports_decode(struct reports *ret_reports, struct reader *reader)
{
    *ret_reports = (struct reports){0};
    if (reader->left == 0) return;
    ret_reports->delayed = reader_u64(reader);
    ret_reports->members = bcs_read_length(reader, AUTHORITIES_MAX);
    if (ret_reports->members == 0) reader_fail(reader);
    for (uint32_t a = 0; a < ret_reports->members; a++)
        ret_reports->highest[a] = reader_u64(reader);
}

void reports_encode_list(struct writer *writer, const struct reports *all, namespace_t last)
{
    uint32_t count = 0;

    for (namespace_t ns = 1; ns <= last; ns++)
        count += all[ns].members > 0;
    if (count > 0) bcs_write_length(writer, count);
    for (namespace_t ns = 1; ns <= last; ns++) {
        if (all[ns].members == 0) continue;
        writer_u8(writer, ns);
        reports_encode(writer, &all[ns]);
    }
}

void reports_decode_list(struct reports *ret_reports, struct reader *reader, namespace_t wanted)
{
    namespace_t before = 0;
    struct reports other;

    for (uint32_t left = bcs_read_length(reader, NAMESPACES_MAX); left > 0; left--) {
        const namespace_t ns = reader_u8(reader);

        if (ns <= before || ns >= NAMESPACES_MAX || reader->left == 0) reader_fail(reader);
        reports_decode(ns == wanted ? ret_reports : &other, reader);
        before = ns;
    }
    if (before == 0) reader_fail(reader);
}
