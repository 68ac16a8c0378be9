/* SPDX-License-Identifier: Apache-2.0 */
/* The identity of a log. Once a disk can be set back, term and index no longer identify an
 * entry: a node that elects itself on an old copy uses the same term and the same indexes
 * again.
 *
 * A generation begins with each barrier, which holds a random number, and with each new term.
 * Two logs that have the same generation at an index have the same entries up to that index.
 * The exception is a leader that was set back with its memory (history.h).
 *
 * The state stores the list from command level 5 on, so compaction and snapshots keep it. A
 * list may lack its oldest generations. Pure; plain data, zeroed is empty. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"
#include "replication/raft/consensus.h"

enum { GENERATIONS_MAX = 4096 }; /* older ones are forgotten */

struct generation {
    uint64_t index, term; /* of its first entry */
    uint64_t number;      /* not 0 */
};

struct generations {
    struct generation *items; /* oldest first */
    size_t count;
};

enum generations_answer { GENERATIONS_UNKNOWN, GENERATIONS_SAME, GENERATIONS_OTHER };

void generations_done(struct generations *g);

/* Whether the entry that follows this list begins a generation. False for an empty list. */
bool generations_begins(const struct generations *g, const struct consensus_entry *e);
/* Adds the generation that begins with this entry. */
void generations_add(struct generations *g, uint64_t index, const struct consensus_entry *e);
/* Drops those that begin at this index or later. */
void generations_truncate(struct generations *g, uint64_t from);

/* NULL if the list begins after that index. */
const struct generation *generations_at(const struct generations *g, uint64_t index);
/* The same as a number; 0: not known. */
uint64_t generations_number_at(const struct generations *g, uint64_t index);

/* Whether a log that ends at `last` has another log's entry, given by its index and the number
 * of its generation. */
enum generations_answer generations_compare(const struct generations *g, uint64_t last,
                                            uint64_t index, uint64_t number);

/* The last index up to which two logs, each given with its end, are not known to differ. */
uint64_t generations_last_shared(const struct generations *a, uint64_t a_last,
                                 const struct generations *b, uint64_t b_last);

/* The stored form: be64 index, term and number of each generation. */
void generations_format(const struct generations *g, struct strbuf *out);
/* Replaces the list. Returns 0, or ERR_CORRUPT and an empty list. */
int generations_parse(struct generations *g, struct span bytes);
