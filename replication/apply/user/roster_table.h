/* SPDX-License-Identifier: Apache-2.0 */
/* The subscription state table of RFC 6121, Appendix A. For one side and one stanza it gives
 * the next state, and whether the stanza is routed to the contact (outbound) or delivered to
 * the user (inbound).
 *
 * Pre-approval (RFC 6121, 3.4) is not a state: the caller stores `subscribed` without a request
 * as a flag. Pure; threads: any. */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

/* RFC 6121, A.1. "Out": the user's request is pending; "in": the contact's. */
enum roster_table_state {
    ROSTER_TABLE_NONE,
    ROSTER_TABLE_NONE_OUT,
    ROSTER_TABLE_NONE_IN,
    ROSTER_TABLE_NONE_OUT_IN,
    ROSTER_TABLE_TO,
    ROSTER_TABLE_TO_IN,
    ROSTER_TABLE_FROM,
    ROSTER_TABLE_FROM_OUT,
    ROSTER_TABLE_BOTH,
    ROSTER_TABLE_STATES,
};

struct roster_table_move {
    enum roster_table_state state;
    bool is_passed;   /* routed or delivered */
    bool is_answered; /* the server replies `subscribed` itself */
};

/* The user sends a stanza of this kind to the contact (A.2). */
struct roster_table_move roster_table_out(enum roster_table_state state,
                                          Store__SubscribeKind kind);
/* A stanza of this kind arrives from the contact (A.3). */
struct roster_table_move roster_table_in(enum roster_table_state state,
                                         Store__SubscribeKind kind);

/* Convert between the state and the flags of a row. */
enum roster_table_state roster_table_of_row(const Store__RosterRow *row);
void roster_table_to_row(enum roster_table_state state, Store__RosterRow *row);
