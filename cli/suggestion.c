#include "cli/suggestion.h"

#include "cli/commands.h"
#include "common/config/config.h"
#include "common/log.h"
#include "common/typo.h"

/* A longer list would not help. */
#define SUGGESTIONS_MAX 4u

struct suggestions {
    char names[SUGGESTIONS_MAX][COMMANDS_NAME_BYTES_MAX];
    size_t count;
};

/* True if `typed` is the word, its beginning, or the word with one mistake. */
static bool resembles(const char *typed, const char *word)
{
    return typo_matches(word, strlen(word), typed) ||
           (strlen(typed) >= TYPO_NAME_BYTES_MIN && strncasecmp(word, typed, strlen(typed)) == 0);
}

static void suggest(struct suggestions *suggestions, const char *first, const char *second)
{
    char name[COMMANDS_NAME_BYTES_MAX];

    commands_join(name, first, second);
    for (size_t i = 0; i < suggestions->count; i++) {
        if (strcmp(suggestions->names[i], name) == 0) return;
    }
    if (suggestions->count < SUGGESTIONS_MAX)
        memcpy(suggestions->names[suggestions->count++], name, sizeof name);
}

/* For a first word that is no command and no group. `next` is the word after it, or "". */
static void suggest_for_first(struct suggestions *suggestions, const char *typed, const char *next)
{
    for (const struct command *command = commands; command < commands + commands_count; command++) {
        const char *first = command->words[0], *second = command->words[1];

        if (first != NULL && second != NULL && resembles(typed, first) && resembles(next, second))
            suggest(suggestions, first, second);
    }
    if (suggestions->count > 0) return;
    for (size_t i = 0; i < commands_count; i++) {
        if (commands[i].words[0] != NULL && resembles(typed, commands[i].words[0]))
            suggest(suggestions, commands[i].words[0], NULL);
    }
    if (suggestions->count > 0) return;
    /* The user may have left out the group, or joined the two words. */
    for (size_t i = 0; i < commands_bridge_words_count; i++) {
        if (resembles(typed, commands_bridge_words[i]))
            suggest(suggestions, "bridge", commands_bridge_words[i]);
    }
    for (const struct command *command = commands; command < commands + commands_count; command++) {
        char name[COMMANDS_NAME_BYTES_MAX];

        if (command->words[1] == NULL) continue;
        commands_join(name, command->words[0], command->words[1]);
        if (resembles(typed, command->words[1]) || resembles(typed, name))
            suggest(suggestions, command->words[0], command->words[1]);
    }
}

int suggestion_refuse(char *const *words, int count)
{
    const char *group = commands_is_group(words[0]) ? words[0] : NULL;
    struct suggestions suggestions = {.count = 0};
    char prefix[COMMANDS_NAME_BYTES_MAX];

    if (group == NULL) suggest_for_first(&suggestions, words[0], count > 1 ? words[1] : "");
    for (size_t i = 0; group != NULL && i < commands_count; i++) {
        if (commands_begins_with(&commands[i], group) && resembles(words[1], commands[i].words[1]))
            suggest(&suggestions, group, commands[i].words[1]);
    }
    for (int i = 0; i < count; i++)
        log_hide_passwords(words[i]);
    commands_join(prefix, "dsn", group);
    fprintf(stderr, "%s: %s: no such command; ", prefix, words[group != NULL]);
    for (size_t i = 0; i < suggestions.count; i++) {
        const char *between = i + 1 < suggestions.count ? "," : " or";

        fprintf(stderr, "%s dsn %s", i == 0 ? "did you mean" : between, suggestions.names[i]);
    }
    if (suggestions.count > 0)
        fprintf(stderr, "?\n");
    else
        fprintf(stderr, "see %s --help\n", prefix);
    return EXIT_USAGE;
}
