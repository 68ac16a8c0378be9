/* SPDX-License-Identifier: Apache-2.0 */
/* Makes sure that an authorization code, a one-time password or a single sign-on response is
 * used only once.
 *
 * The use is recorded in the replicated store, and in this node's memory. A login must not need
 * a quorum, so when the store does not answer within SINGLE_USE_WAIT_MS the memory alone
 * decides: then a token can be used once on each node.
 *
 * Threads: the table is shared by all; a struct single_use belongs to its loop. */
#pragma once

#include <stdint.h>

struct loop;
struct replica;
struct single_use;
struct single_use_table;

enum {
    SINGLE_USE_WAIT_MS = 2000,
    SINGLE_USE_LIFETIME_S = 60,      /* of codes and one-time passwords */
    SINGLE_USE_LIFETIME_MAX_S = 600, /* of any single-use item */
};

struct single_use_table *single_use_table_new(void);
void single_use_table_free(struct single_use_table *table);

struct single_use *single_use_new(struct single_use_table *table, struct replica *replica,
                                  struct loop *loop);
void single_use_free(struct single_use *s); /* after the loop has ended */

typedef void (*single_use_done_fn)(bool is_first, void *arg);

/* id is copied. done is called once, never from inside this call. */
void single_use_spend(struct single_use *s, const char *id, single_use_done_fn done, void *arg);
