#include "consensus/node/election/lapse_file.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/log.h"

#define FILE_NAME    "election-lapses"
#define LAPSE_WRITES 6u

void lapse_file_open(struct lapse_file *file, const char *data_directory)
{
    struct text_file text = {NULL, 0};
    struct error_line error;

    (void)snprintf(file->path, sizeof file->path, "%s/" FILE_NAME, data_directory);
    if (access(file->path, F_OK) != 0) return;
    if (text_file_read(&text, file->path, KNOCK_BYTES_MAX, false, &error) != OK ||
        lapses_parse(&file->lapses, (struct bytes){(const uint8_t *)text.text, text.len},
                     file->path, &error) != OK)
        log_warn("election: %s; this member forgets which seats did no work", error.text);
    text_file_free(&text);
}

void lapse_file_flush(struct lapse_file *file)
{
    struct error_line error;

    if (!file->is_dirty) return;
    char *text = lapses_text(&file->lapses);
    file->is_dirty = file_replace(file->path, text_view(text), &error) != OK;
    if (file->is_dirty) log_warn("election: the lapses are not stored: %s", error.text);
    free(text);
}

void lapse_file_turn(struct lapse_file *file,
                     const struct election_hearing *hearing,
                     const struct authority_set *elected,
                     const struct election_terms *terms,
                     uint64_t wall_ms)
{
    const uint64_t now_ms = hearing->advanced_ms;

    for (authority_t i = 0; i < hearing->count; i++) {
        const struct heard_member *member = &hearing->members[i];

        if (!authority_set_has(&hearing->lapsed, i) || !authority_set_has(elected, i)) continue;
        lapses_add(&file->lapses,
                   &(struct lapse){member->key, u64_minus(wall_ms, now_ms - member->lapse_from_ms),
                                   wall_ms});
        file->is_dirty = true;
    }
    if (!file->is_dirty || now_ms < file->write_ms) return;
    file->write_ms = now_ms + hearing_lapse_ms(terms) / LAPSE_WRITES;
    lapse_file_flush(file);
}
