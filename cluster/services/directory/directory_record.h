/* SPDX-License-Identifier: Apache-2.0 */
/* What the directory index holds of one local user, and whether that meets a condition.
 *
 * Pure. */
#pragma once

#include "cluster/services/directory/directory_class.h"
#include "cluster/services/directory/directory_index.h"
#include "cluster/services/directory/term_table.h"

/* One allocation: this, the address, the name in lower case, and the aligned terms. */
struct directory_record {
    uint64_t last_seen_us; /* UINT64_MAX: it has a session */
    struct directory_class *class;
    uint64_t visit; /* a search marks the record up to the clause that need not look at it */
    uint32_t size, terms_at;
    bool has_last_seen; /* it is read when a search needs it */
    char address[];
};

/* Free it with free(). The caller adds it to its class. The arena is scratch space. */
struct directory_record *directory_record_new(const struct directory_index_user *user,
                                              struct span address, struct hashmap *classes,
                                              struct arena *arena);

/* The record that contains the term. */
struct directory_record *directory_record_of(const struct term *term);

/* The term after another one (NULL: the first), or NULL. */
const struct term *directory_record_next_term(const struct directory_record *record,
                                              const struct term *term);

/* The beginning of the full name, in lower case; it may be empty. */
const char *directory_record_name(const struct directory_record *record);

/* The record may be NULL. */
void directory_record_forget_last_seen(struct directory_record *record);

/* The lowest term that the first successful probe finds, or NULL. */
const struct term *directory_record_meets(const struct directory_record *record,
                                          const struct directory_terms_condition *condition);
