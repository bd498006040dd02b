/* dsn: keys, committees, status, submitting, signing, verifying, kernels. */
#include "cli/dsn.h"

#include <stdio.h>
#include <string.h>

#include "cli/commands.h"
#include "cli/suggestion.h"
#include "common/config/config.h"
#include "common/version.h"

/* Lists the commands that begin with `group`, or all for NULL. */
static void print_usage(FILE *stream, const char *group)
{
    const char *heading = NULL;
    char prefix[COMMANDS_NAME_BYTES_MAX];

    commands_join(prefix, "dsn", group);
    fprintf(stream, "usage: %s COMMAND [flags]\n", prefix);
    for (size_t i = 0; i < commands_count; i++) {
        const char *first = commands[i].words[0], *second = commands[i].words[1];
        char name[COMMANDS_NAME_BYTES_MAX];

        if (first == NULL) heading = commands[i].help;
        if (first == NULL || (group != NULL && !commands_begins_with(&commands[i], group)))
            continue;
        if (heading != NULL) fprintf(stream, "\n%s:\n", heading);
        heading = NULL;
        commands_join(name, first, second);
        fprintf(stream, "  %-18s %s\n", group == NULL ? name : second, commands[i].help);
    }
    commands_join(prefix, "dsn help", group);
    fprintf(stream, "\n%s COMMAND shows a command's flags and an example.\n", prefix);
}

static bool asks_for_help(const char *word)
{
    return strcmp(word, "--help") == 0 || strcmp(word, "--help-all") == 0 ||
           strcmp(word, "-h") == 0 || strcmp(word, "help") == 0;
}

/* dsn help [COMMAND] */
static int help(char **words, int count)
{
    char flag[] = "--help";
    int taken;
    const struct command *command = commands_find(&taken, words, count);

    if (command != NULL) return command->run(2, (char *[]){words[0], flag, NULL});
    if (count == 0 || asks_for_help(words[0]))
        print_usage(stdout, NULL);
    else if (commands_is_group(words[0]) && (count == 1 || asks_for_help(words[1])))
        print_usage(stdout, words[0]);
    else
        return suggestion_refuse(words, count);
    return 0;
}

/* Each first word once. A group's description is its second words. */
static void complete_first_word(void)
{
    for (size_t i = 0; i < commands_count; i++) {
        const char *word = commands[i].words[0], *between = "";
        size_t first = 0;

        if (word == NULL) continue;
        while (!commands_begins_with(&commands[first], word))
            first++;
        if (first < i) continue;
        printf("%s\t", word);
        for (const struct command *row = &commands[i]; row < commands + commands_count; row++) {
            if (!commands_begins_with(row, word)) continue;
            printf("%s%s", between, row->words[1] != NULL ? row->words[1] : row->help);
            between = ", ";
        }
        putchar('\n');
    }
}

/* dsn --help-complete WORD... CURRENT (common/config/completion.h) */
static int complete(int argc, char **argv)
{
    const bool is_help = argc > 3 && strcmp(argv[2], "help") == 0;
    char **words = argv + (is_help ? 3 : 2);
    const int count = argc - (is_help ? 4 : 3);
    int taken;
    const struct command *command = commands_find(&taken, words, count);

    if (count == 0) complete_first_word();
    if (count == 0 && !is_help) printf("help\tshow a command's flags and an example\n");
    for (size_t i = 0; count == 1 && command == NULL && i < commands_count; i++) {
        if (commands_begins_with(&commands[i], words[0]))
            printf("%s\t%s\n", commands[i].words[1], commands[i].help);
    }
    if (command == NULL || is_help) return 0;
    if (count == 1 && commands_begins_with(command, "bridge") && argv[argc - 1][0] != '-') {
        for (size_t i = 0; i < commands_bridge_words_count; i++)
            printf("%s\t\n", commands_bridge_words[i]);
        return 0;
    }
    argv[taken + 1] = argv[1]; /* the flag replaces the command's last word */
    return command->run(argc - taken, argv + taken);
}

static int run(int argc, char **argv)
{
    if (argc < 2 || (argc == 2 && commands_is_group(argv[1]))) {
        print_usage(stderr, argc < 2 ? NULL : argv[1]);
        return EXIT_USAGE;
    }
    if (strcmp(argv[1], "--version") == 0) {
        version_print("dsn");
        return 0;
    }
    if (argc > 2 && strcmp(argv[1], "--help-complete") == 0) return complete(argc, argv);
    if (asks_for_help(argv[1])) return help(argv + 2, argv[1][0] == '-' ? 0 : argc - 2);
    if (commands_is_group(argv[1]) && asks_for_help(argv[2])) return help(argv + 1, 1);
    int taken;
    const struct command *command = commands_find(&taken, argv + 1, argc - 1);

    return command != NULL ? command->run(argc - taken, argv + taken)
                           : suggestion_refuse(argv + 1, argc - 1);
}

int main(int argc, char **argv)
{
    return dsn_finish("dsn", run(argc, argv));
}
