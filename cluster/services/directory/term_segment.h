/* SPDX-License-Identifier: Apache-2.0 */
/* A packed inverted index of users. It is written once, in order; after that users can only be
 * marked as removed, and a merge leaves them out.
 *
 * Users are numbered in the order of peer and address. Terms are sorted and stored without the
 * prefix that they share with the previous one. Each has postings of 32 bits: a user, and the
 * fields that the term comes from. The postings of all terms with a prefix are adjacent.
 *
 * Single-threaded. */
#pragma once

#include "base/util/strbuf.h"
#include "cluster/services/directory/directory_terms.h"

enum { TERM_SEGMENT_USER_BITS = 18, TERM_SEGMENT_USERS_MAX = 1 << TERM_SEGMENT_USER_BITS };

/* A set of a segment's users. */
struct term_segment_set {
    uint64_t words[TERM_SEGMENT_USERS_MAX / 64];
};

struct term_segment_user {
    uint64_t peer;
    const char *address;
    uint32_t hash; /* the caller's */
    bool needs_login;
};

struct term_segment_posting {
    const char *text; /* at most DIRECTORY_TERMS_TEXT_MAX bytes */
    uint32_t fields, user;
};

/* Read-only for callers. */
struct term_segment {
    uint32_t count, live_count; /* users */
    struct term_segment_set live, needs_login;
    struct term_segment_run {
        uint64_t peer;
        uint32_t first, end;
    } *runs; /* the users of each peer */
    size_t run_count;
    struct strbuf users, addresses, terms, restarts, postings, field_sets;
};

/* The orders of users and of postings. */
int term_segment_order(const struct term_segment_user *one,
                       const struct term_segment_user *other);
int term_segment_posting_order(const void *one, const void *other);

/* Copies sorted users and postings. */
struct term_segment *term_segment_new(const struct term_segment_user *users, size_t user_count,
                                      const struct term_segment_posting *postings,
                                      size_t posting_count);
/* A segment with the live users of both, who must fit. */
struct term_segment *term_segment_merge(const struct term_segment *one,
                                        const struct term_segment *other);
void term_segment_free(struct term_segment *s);
size_t term_segment_size(const struct term_segment *s); /* bytes */

/* The address is borrowed from the segment. */
struct term_segment_user term_segment_user(const struct term_segment *s, uint32_t user);
/* Finds a live user. */
bool term_segment_find(const struct term_segment *s, const char *address, uint32_t *ret_user);
void term_segment_remove(struct term_segment *s, uint32_t user);

/* False if no term matches the probe's text. */
bool term_segment_has(const struct term_segment *s, const struct directory_terms_probe *probe);
/* Adds the users of `among` that the probe finds to another set. */
void term_segment_collect(const struct term_segment *s,
                          const struct directory_terms_probe *probe,
                          const struct term_segment_set *among, struct term_segment_set *set);
/* Takes the users that the probe finds out of a set, and passes them on in the order of their
 * terms until each() returns false. */
typedef bool (*term_segment_fn)(uint32_t user, const char *term, void *arg);
void term_segment_take(const struct term_segment *s, const struct directory_terms_probe *probe,
                       struct term_segment_set *set, term_segment_fn each, void *arg);
