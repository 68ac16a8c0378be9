/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/core/cli_help.h"

#include <string.h>

#include "admin/cli/core/cli_words.h"

enum { HELP_COLUMN = 44, HELP_NOUN_WIDTH = 15 };

static const char options_help[] =
    "Options for every command:\n"
    "  -o, --output FORMAT   table, wide, json or yaml; also --json\n"
    "      --socket PATH     admin socket of a node on this host\n"
    "      --node HOST:PORT  admin listener of a node (PRESENCECTL_NODE)\n"
    "      --cert FILE       client certificate, PEM (PRESENCECTL_CERT);\n"
    "                        or an API token in PRESENCECTL_TOKEN\n"
    "      --key FILE        its private key (PRESENCECTL_KEY)\n"
    "      --ca FILE         CA of the node's certificate (PRESENCECTL_CA)\n"
    "      --timeout SECONDS response timeout (default 60)\n"
    "      --consistent      linearizable read: see every acknowledged change\n"
    "  -h, --help            show help; after a command, its usage\n"
    "      --help-all        list every command\n"
    "      --version\n\n"
    "Exit codes: 0 done, 1 refused, 2 usage, 3 unreachable, 4 degraded.\n";

void cli_help_print_topics(void)
{
    (void)puts("usage: presencectl NOUN [VERB] [ARGUMENTS] [OPTIONS]\n");
    for (const struct cli_words_noun *row = cli_words_nouns; row->text; row++)
        if (row->noun)
            (void)printf("  %-*s %s\n", HELP_NOUN_WIDTH, row->noun, row->text);
        else
            (void)printf("%s:\n", row->text);
    (void)puts("\n"
               "  presencectl NOUN --help       the verbs of a noun, and the general options\n"
               "  presencectl NOUN VERB --help  the options of a command\n"
               "  presencectl --help-all        every command\n\n"
               "Start with: cluster status, check, user search TEXT");
}

void cli_help_print_verbs(const struct cli_verb_table *table, const char *noun, FILE *file)
{
    (void)fprintf(file, "usage: presencectl %s%s [OPTIONS]\n\nCommands:\n", noun ? noun : "",
                  noun ? " VERB" : "COMMAND");
    for (const struct cli_verb *v = table->verbs; v < table->verbs + table->count; v++) {
        if (noun && strcmp(v->noun, noun) != 0)
            continue;
        const int width =
            fprintf(file, "  %s%s%s %s", v->noun, v->word[0] ? " " : "", v->word, v->usage);
        const bool is_long = width > HELP_COLUMN; /* then the help text starts a new line */
        (void)fprintf(file, "%s%*s %s\n", is_long ? "\n" : "",
                      is_long ? HELP_COLUMN : HELP_COLUMN - width, "", v->help);
    }
    if (file == stdout)
        (void)printf("\n%s", options_help);
}

void cli_help_print_usage(const struct cli_verb *verb, FILE *file)
{
    (void)fprintf(file, "usage: presencectl %s%s%s %s\n", verb->noun, verb->word[0] ? " " : "",
                  verb->word, verb->usage);
}

static void help_print_flags(const struct cli_verb *verb)
{
    enum { FLAG_COLUMN = 32 };
    for (const struct cli_flag *flag = verb->flags; flag && flag->name; flag++) {
        const int width = printf("  --%s %s", flag->name, flag->value ? flag->value : "");
        const bool is_long = width > FLAG_COLUMN;
        (void)printf("%s%*s %s\n%s", is_long ? "\n" : "",
                     is_long ? FLAG_COLUMN : FLAG_COLUMN - width, "", flag->help,
                     flag[1].name ? "" : "\n");
    }
}

void cli_help_print_verb(const struct cli_verb *verb)
{
    cli_help_print_usage(verb, stdout);
    (void)printf("\n%s\n\n", verb->help);
    if (verb->explain)
        verb->explain();
    help_print_flags(verb);
    char name[64];
    (void)snprintf(name, sizeof(name), "%s %s%s", verb->noun, verb->word,
                   verb->word[0] ? " " : "");
    for (const char *const *example = cli_words_examples; *example; example++)
        if (strncmp(*example, name, strlen(name)) == 0)
            (void)printf("Example: presencectl %s\n\n", *example);
    (void)fputs(options_help, stdout);
}
