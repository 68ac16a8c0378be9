/* SPDX-License-Identifier: Apache-2.0 */
/* The local users of the directory index, grouped by their facts. A company has few classes, so
 * they count users, and find the first ones, without a visit to each.
 *
 * Pure. */
#pragma once

#include "base/util/hashmap.h"
#include "cluster/services/directory/directory_index.h"

struct directory_class {
    struct directory_index_facts facts;
    const char **members; /* borrowed addresses, in order */
    size_t count, capacity;
    size_t key_size;
    char key[]; /* in the map; it contains the texts of the facts */
};

/* The class with these facts. A new one must get a member. */
struct directory_class *directory_class_for(struct hashmap *classes,
                                            const struct directory_index_facts *facts);

void directory_class_add(struct directory_class *c, const char *address);
/* Takes the pointer that was added. Frees the class with its last member. */
void directory_class_remove(struct hashmap *classes, struct directory_class *c,
                            const char *address);

/* The number of members up to an address, inclusive. */
size_t directory_class_count_until(const struct directory_class *c, struct span address);

void directory_class_clear(struct hashmap *classes);
