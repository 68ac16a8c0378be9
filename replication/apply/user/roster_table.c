/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/user/roster_table.h"

#include <assert.h>

enum { ROSTER_TABLE_KINDS = 4 };

/* One column per stanza type, in the order of enum SubscribeKind: subscribe, subscribed,
 * unsubscribe, unsubscribed. */
#define PASS(state) {ROSTER_TABLE_##state, true, false}
#define DROP(state) {ROSTER_TABLE_##state, false, false}
#define AUTO(state) {ROSTER_TABLE_##state, false, true}

/* RFC 6121, A.2.1, A.2.3, A.2.2, A.2.4. */
static const struct roster_table_move outbound[ROSTER_TABLE_STATES][ROSTER_TABLE_KINDS] = {
    [ROSTER_TABLE_NONE] = {PASS(NONE_OUT), DROP(NONE), PASS(NONE), DROP(NONE)},
    [ROSTER_TABLE_NONE_OUT] = {PASS(NONE_OUT), DROP(NONE_OUT), PASS(NONE), DROP(NONE_OUT)},
    [ROSTER_TABLE_NONE_IN] = {PASS(NONE_OUT_IN), PASS(FROM), PASS(NONE_IN), PASS(NONE)},
    [ROSTER_TABLE_NONE_OUT_IN] = {PASS(NONE_OUT_IN), PASS(FROM_OUT), PASS(NONE_IN),
                                  PASS(NONE_OUT)},
    [ROSTER_TABLE_TO] = {PASS(TO), DROP(TO), PASS(NONE), DROP(TO)},
    [ROSTER_TABLE_TO_IN] = {PASS(TO_IN), PASS(BOTH), PASS(NONE_IN), PASS(TO)},
    [ROSTER_TABLE_FROM] = {PASS(FROM_OUT), DROP(FROM), PASS(FROM), PASS(NONE)},
    [ROSTER_TABLE_FROM_OUT] = {PASS(FROM_OUT), DROP(FROM_OUT), PASS(FROM), PASS(NONE_OUT)},
    [ROSTER_TABLE_BOTH] = {PASS(BOTH), DROP(BOTH), PASS(FROM), PASS(TO)},
};

/* RFC 6121, A.3.1, A.3.3, A.3.2, A.3.4. */
static const struct roster_table_move inbound[ROSTER_TABLE_STATES][ROSTER_TABLE_KINDS] = {
    [ROSTER_TABLE_NONE] = {PASS(NONE_IN), DROP(NONE), DROP(NONE), DROP(NONE)},
    [ROSTER_TABLE_NONE_OUT] = {PASS(NONE_OUT_IN), PASS(TO), DROP(NONE_OUT), PASS(NONE)},
    [ROSTER_TABLE_NONE_IN] = {DROP(NONE_IN), DROP(NONE_IN), PASS(NONE), DROP(NONE_IN)},
    [ROSTER_TABLE_NONE_OUT_IN] = {DROP(NONE_OUT_IN), PASS(TO_IN), PASS(NONE_OUT),
                                  PASS(NONE_IN)},
    [ROSTER_TABLE_TO] = {PASS(TO_IN), DROP(TO), DROP(TO), PASS(NONE)},
    [ROSTER_TABLE_TO_IN] = {DROP(TO_IN), DROP(TO_IN), PASS(TO), PASS(NONE_IN)},
    [ROSTER_TABLE_FROM] = {AUTO(FROM), DROP(FROM), PASS(NONE), DROP(FROM)},
    [ROSTER_TABLE_FROM_OUT] = {AUTO(FROM_OUT), PASS(BOTH), PASS(NONE_OUT), PASS(FROM)},
    [ROSTER_TABLE_BOTH] = {AUTO(BOTH), DROP(BOTH), PASS(TO), PASS(FROM)},
};

static unsigned roster_table_column(Store__SubscribeKind kind)
{
    assert(kind >= STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK &&
           kind <= STORE__SUBSCRIBE_KIND__SUBSCRIBE_DENY);
    return (unsigned)kind - STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK;
}

struct roster_table_move roster_table_out(enum roster_table_state state,
                                          Store__SubscribeKind kind)
{
    assert(state < ROSTER_TABLE_STATES);
    return outbound[state][roster_table_column(kind)];
}

struct roster_table_move roster_table_in(enum roster_table_state state,
                                         Store__SubscribeKind kind)
{
    assert(state < ROSTER_TABLE_STATES);
    return inbound[state][roster_table_column(kind)];
}

static const struct roster_table_flags {
    bool is_to, is_from, is_out, is_in;
} roster_table_flags[ROSTER_TABLE_STATES] = {
    [ROSTER_TABLE_NONE] = {0},
    [ROSTER_TABLE_NONE_OUT] = {.is_out = true},
    [ROSTER_TABLE_NONE_IN] = {.is_in = true},
    [ROSTER_TABLE_NONE_OUT_IN] = {.is_out = true, .is_in = true},
    [ROSTER_TABLE_TO] = {.is_to = true},
    [ROSTER_TABLE_TO_IN] = {.is_to = true, .is_in = true},
    [ROSTER_TABLE_FROM] = {.is_from = true},
    [ROSTER_TABLE_FROM_OUT] = {.is_from = true, .is_out = true},
    [ROSTER_TABLE_BOTH] = {.is_to = true, .is_from = true},
};

enum roster_table_state roster_table_of_row(const Store__RosterRow *row)
{
    const bool is_out = row->is_pending_out && !row->is_to;
    const bool is_in = row->is_pending_in && !row->is_from;

    for (enum roster_table_state s = ROSTER_TABLE_NONE; s < ROSTER_TABLE_STATES; s++) {
        const struct roster_table_flags *f = &roster_table_flags[s];
        if (f->is_to == (bool)row->is_to && f->is_from == (bool)row->is_from &&
            f->is_out == is_out && f->is_in == is_in)
            return s;
    }
    return ROSTER_TABLE_NONE; /* unreachable: the table covers all combinations */
}

void roster_table_to_row(enum roster_table_state state, Store__RosterRow *row)
{
    const struct roster_table_flags *f = &roster_table_flags[state];

    row->is_to = f->is_to;
    row->is_from = f->is_from;
    row->is_pending_out = f->is_out;
    row->is_pending_in = f->is_in;
}
