/* SPDX-License-Identifier: Apache-2.0 */
/* Lists of words that are separated by spaces, such as an OAuth scope. Case matters. Pure. */
#pragma once

#include "base/util/span.h"

/* Takes the first word off *rest. The result is empty at the end of the list. */
struct span word_list_next(struct span *rest);

/* A NULL list has no words, and no list has the empty word. */
bool word_list_has(const char *list, struct span word);

/* Whether the list has every word of `words`. */
bool word_list_has_all(const char *list, const char *words);
