/* SPDX-License-Identifier: Apache-2.0 */
/* The words under which the user search indexes a person, folded like the local part of an
 * address. Pure; the words live in the arena. */
#pragma once

#include "base/util/arena.h"
#include "base/util/span.h"

enum {
    SEARCH_WORDS_MAX = 16,
    SEARCH_WORDS_SIZE_MAX = 64, /* bytes; a longer word is truncated */
};

struct search_words {
    struct span words[SEARCH_WORDS_MAX];
    size_t count;
};

/* Adds the new words of a text, as long as there is room. */
void search_words_add(struct search_words *w, struct span text, struct arena *arena);
