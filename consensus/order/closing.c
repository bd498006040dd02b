#include "consensus/order/closing.h"

/* NULL: none. What is merely here differs from node to node. */
static const struct digest *wish_of(const struct dag *dag, round_t round, authority_t author)
{
    const struct dag_vertex *vertex = dag_get(dag, round, author);

    return vertex != NULL && vertex->ordered && !digest_is_zero(&vertex->wish) ? &vertex->wish
                                                                               : NULL;
}

void closing_count_wishes(struct closing *closing,
                          const struct committee *committee,
                          const struct dag *dag,
                          round_t round)
{
    const round_t before = dag_parents_round(dag, round);

    CHECK(round > 0);
    for (authority_t first = 0; first < committee->count && closing->decided == 0; first++) {
        const struct digest *wish = wish_of(dag, before, first);
        stake_t stake = 0;

        for (authority_t a = first; wish != NULL && a < committee->count; a++) {
            const struct digest *other = wish_of(dag, before, a);

            if (other != NULL && digest_equal(other, wish)) stake += committee->members[a].stake;
        }
        if (stake >= committee->validity)
            *closing = (struct closing){.decided = round, .change = *wish};
    }
}

void closing_count_drained(struct closing *closing, const struct dag_vertex *vertex)
{
    if (closing->decided > 0 && vertex->drained)
        authority_set_add(&closing->drained, vertex->author);
}

bool closing_is_drained(const struct closing *closing, const struct committee *committee)
{
    return committee_stake(committee, &closing->drained) >= committee->quorum;
}

void closing_encode(struct writer *writer, const struct closing *closing)
{
    CHECK(closing->ended == 0 || closing->ended > closing->decided);
    if (closing->decided == 0) return;
    CHECK(!digest_is_zero(&closing->change));
    writer_u64(writer, closing->decided);
    writer_copy(writer, &closing->change, sizeof closing->change);
    writer_u64(writer, closing->drained.words[0]);
    writer_u64(writer, closing->drained.words[1]);
    writer_u64(writer, closing->ended);
}

void closing_decode(struct closing *ret_closing, struct reader *reader)
{
    *ret_closing = (struct closing){0};
    if (reader->left == 0) return;
    ret_closing->decided = reader_u64(reader);
    reader_copy(reader, &ret_closing->change, sizeof ret_closing->change);
    ret_closing->drained.words[0] = reader_u64(reader);
    ret_closing->drained.words[1] = reader_u64(reader);
    ret_closing->ended = reader_u64(reader);
    if (ret_closing->decided == 0 || digest_is_zero(&ret_closing->change) ||
        (ret_closing->ended > 0 && ret_closing->ended <= ret_closing->decided))
        reader_fail(reader);
}
