/* SPDX-License-Identifier: Apache-2.0 */
/* What people type for presencectl's words, and what its help says about them. Pure. */
#pragma once

#include <stddef.h>

/* The nth meaning of a text; NULL after the last. The text is a first word, "NOUN VERB",
 * "* VERB" for any noun, "=SETTING", or "?WORD" for a noun or verb whose meaning is only
 * suggested. */
const char *cli_words_synonym(const char *text, size_t n);

struct cli_words_noun {
    const char *noun; /* NULL: the text is the title of the following nouns */
    const char *text;
};
/* Ends with an empty row. */
extern const struct cli_words_noun cli_words_nouns[];

/* Command lines without the program's name. Ends with NULL. */
extern const char *const cli_words_examples[];
