/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/core/cli_lookup.h"

#include <stdio.h>
#include <string.h>

#include "admin/cli/core/cli_words.h"
#include "base/sys/settings.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"

static bool lookup_exact(struct cli_command *command, const char **noun, struct span word)
{
    for (size_t i = 0; i < command->all_verbs.count; i++) {
        const struct cli_verb *v = &command->all_verbs.verbs[i];
        if (*noun ? strcmp(v->noun, *noun) != 0 || !span_is(word, v->word)
                  : !span_is(word, v->noun))
            continue;
        if (*noun || !v->word[0])
            command->verb = v;
        *noun = v->noun;
        return true;
    }
    return false;
}

/* A noun, or a noun and its verb. */
static bool lookup_phrase(struct cli_command *command, const char **noun, struct span phrase)
{
    const size_t space = span_index(phrase, ' ');

    *noun = NULL;
    return lookup_exact(command, noun, span_first(phrase, space)) &&
           (space == phrase.size || lookup_exact(command, noun, span_from(phrase, space + 1)));
}

static bool lookup_synonym(struct cli_command *command, const char **noun, struct span word)
{
    char text[128];

    (void)snprintf(text, sizeof(text), "%s%s%.*s", *noun ? *noun : "", *noun ? " " : "",
                   SPAN_ARG(word));
    if (cli_words_synonym(text, 0))
        return lookup_phrase(command, noun, span_text(cli_words_synonym(text, 0)));
    if (!*noun) /* a plural */
        return word.size > 1 && word.ptr[word.size - 1] == 's' &&
               lookup_exact(command, noun, span_first(word, word.size - 1));
    (void)snprintf(text, sizeof(text), "* %.*s", SPAN_ARG(word));
    for (size_t n = 0; cli_words_synonym(text, n); n++)
        if (lookup_exact(command, noun, span_text(cli_words_synonym(text, n))))
            return true;
    return false;
}

static void lookup_report(const struct cli_verb_table *table, const char *noun,
                          const char *word)
{
    CLEANUP(strbuf_done) struct strbuf hint = {0};
    const char **candidates = mem_zeroed(table->count + 1, sizeof(*candidates));
    size_t count = 0;

    for (const struct cli_verb *v = table->verbs; v < table->verbs + table->count; v++)
        if (!noun || strcmp(v->noun, noun) == 0)
            candidates[count++] = noun ? v->word : v->noun;
    char text[128];
    (void)snprintf(text, sizeof(text), "?%s", word);
    const char *known = cli_words_synonym(text, 0);
    const char *meant = settings_nearest(span_text(known ? known : word), candidates);
    if (meant)
        strbuf_printf(&hint, "did you mean \"%s\"? ", meant);
    if (noun)
        strbuf_printf(&hint, "%s has the verbs", noun);
    else
        strbuf_add_text(&hint, "presencectl --help lists the commands");
    for (size_t i = 0; noun && i < count; i++)
        strbuf_printf(&hint, "%s %s", i ? "," : "", candidates[i]);
    cli_output_error(hint.data, "unknown command \"%s%s%s\"", noun ? noun : "", noun ? " " : "",
                     word);
    free(candidates);
}

bool cli_lookup_word(struct cli_command *command, const char **noun, const char *word)
{
    if (lookup_exact(command, noun, span_text(word)) ||
        lookup_synonym(command, noun, span_text(word)))
        return true;
    lookup_report(&command->all_verbs, *noun, word);
    return false;
}

void cli_lookup_suggest_option(const struct cli_verb *verb, struct span option)
{
    char text[128];
    size_t count = 0;

    (void)snprintf(text, sizeof(text), "%s %s %.*s", verb->noun, verb->word, SPAN_ARG(option));
    if (cli_words_synonym(text, 0))
        (void)fprintf(stderr, "hint: did you mean \"%s\"?\n", cli_words_synonym(text, 0));
    if (!verb->flags)
        return;
    while (verb->flags[count].name)
        count++;
    const char **candidates = mem_zeroed(count + 1, sizeof(*candidates));
    for (size_t i = 0; i < count; i++)
        candidates[i] = verb->flags[i].name;
    const char *meant = settings_nearest(span_from(option, 2), candidates);
    if (meant && !cli_words_synonym(text, 0))
        (void)fprintf(stderr, "hint: did you mean --%s?\n", meant);
    (void)fputs("hint: --help lists the options\n", stderr);
    free(candidates);
}

static bool lookup_is_guess(const char *word)
{
    static const char *const guesses[] = {"all",    "get",  "history", "list",   "log",
                                          "logs",   "ls",   "online",  "search", "show",
                                          "status", "tail", "trail",   "view"};

    for (size_t i = 0; i < COUNT_OF(guesses); i++)
        if (strcmp(word, guesses[i]) == 0)
            return true;
    return false;
}

void cli_lookup_explain_filter(const struct cli_command *command)
{
    const struct cli_verb *verb = command->verb;

    if (verb->args_min > 0 || verb->args_max != 1 || command->arg_count != 1)
        return;
    const char *word = command->args[0];
    const bool is_empty = cli_output_is_empty();
    /* A guess directly after the noun can match a few entries, which then look like all. */
    if (!command->has_separator && lookup_is_guess(word) && (is_empty || !verb->word[0]))
        cli_output_error("leave it out to list everything",
                         "\"%s\" is no subcommand of \"%s%s%s\", so it was searched for", word,
                         verb->noun, verb->word[0] ? " " : "", verb->word);
    else if (is_empty && command->format <= CLI_WIDE)
        cli_output_error(NULL, "nothing was found for \"%s\"", word);
}
