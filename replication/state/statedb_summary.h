/* SPDX-License-Identifier: Apache-2.0 */
/* Summaries: a few fields of each row under a key prefix, in the node's memory and in key
 * order. They serve lists, searches and counts that no stored index answers.
 *
 *     STATEDB_SUMMARY_EACH (it, view, &kind, SPAN(""), &rc)
 *         consider(it.key, it.value);
 *
 * The first use of a kind reads all its rows. From then on each commit notes the keys that it
 * changes, and the next use reads only those again, so a summary has every applied change. It
 * starts over after statedb_exchange(), a failed read, or many more changes than it has rows.
 *
 * Threads: any, but not with the view of a batch. Loops over one kind take turns, so a loop's
 * body must not use its kind again. It may read the state. */
#pragma once

#include <stdint.h>

#include "base/util/cleanup.h"
#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "replication/state/keyspace.h"

struct statedb_view;

/* It must be static, because its address identifies the summary. */
struct statedb_summary_kind {
    enum keyspace_cf cf;
    void (*prefix)(struct strbuf *key);
    /* Appends what is kept of a row, which may depend on nothing but the row. Returns 1, 0 to
     * leave the row out, or ERR_CORRUPT. NULL keeps only the keys. */
    int (*summarize)(struct span key, struct span value, struct strbuf *out);
    /* Leaves a row out by its key, so that its changes cost nothing. May be NULL. */
    bool (*is_left_out)(struct span key);
};

/* Keys are without the prefix. A value is aligned for a struct of integers. */
struct statedb_summary_loop {
    struct span key, value;
    struct statedb_summary *summary;
    size_t next;
};

/* Loops over the rows from a key on. *ret_rc is set to 0, or to a storage error, and then there
 * are no rows. The body may use break, continue and return. */
/* NOLINTBEGIN(bugprone-macro-parentheses): the argument is a name in a declaration */
#define STATEDB_SUMMARY_EACH(it, view, kind, from, ret_rc)                                     \
    for (CLEANUP(statedb_summary_close) struct statedb_summary_loop it =                       \
             statedb_summary_open(view, kind, from, ret_rc);                                   \
         statedb_summary_next(&it);)
/* NOLINTEND(bugprone-macro-parentheses) */

struct statedb_summary_loop statedb_summary_open(const struct statedb_view *view,
                                                 const struct statedb_summary_kind *kind,
                                                 struct span from, int *ret_rc);
bool statedb_summary_next(struct statedb_summary_loop *it);
void statedb_summary_close(struct statedb_summary_loop *it);

/* Returns 0 or a storage error. */
int statedb_summary_count(const struct statedb_view *view,
                          const struct statedb_summary_kind *kind, uint64_t *ret_count);

/* A value may have a series of texts, each followed by a NUL. */
static inline void statedb_summary_add_text(struct strbuf *out, const char *text)
{
    strbuf_add_text(out, text);
    strbuf_add_byte(out, '\0');
}
static inline struct span statedb_summary_take_text(struct span *rest)
{
    const struct span text = span_first(*rest, span_index(*rest, '\0'));

    *rest = span_from(*rest, text.size + 1);
    return text;
}
