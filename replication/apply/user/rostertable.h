/* SPDX-License-Identifier: Apache-2.0 */
/* The subscription state table of RFC 6121, Appendix A. For one side and one stanza it gives
 * the next state, and whether the stanza is routed to the contact (outbound) or delivered to
 * the user (inbound).
 *
 * Pre-approval (RFC 6121, 3.4) is not a state: the caller stores `subscribed` without a request
 * as a flag. Pure; threads: any. */
#pragma once

#include <stdbool.h>

#include "presenced/store/v1/store.pb-c.h"

/* RFC 6121, A.1. "Out": the user's request is pending; "in": the contact's. */
enum rostertable_state {
    ROSTERTABLE_NONE,
    ROSTERTABLE_NONE_OUT,
    ROSTERTABLE_NONE_IN,
    ROSTERTABLE_NONE_OUT_IN,
    ROSTERTABLE_TO,
    ROSTERTABLE_TO_IN,
    ROSTERTABLE_FROM,
    ROSTERTABLE_FROM_OUT,
    ROSTERTABLE_BOTH,
    ROSTERTABLE_STATES,
};

struct rostertable_move {
    enum rostertable_state state;
    bool is_passed;   /* routed or delivered */
    bool is_answered; /* the server replies `subscribed` itself */
};

/* The user sends a stanza of this kind to the contact (A.2). */
struct rostertable_move rostertable_out(enum rostertable_state state,
                                        Store__SubscribeKind kind);
/* A stanza of this kind arrives from the contact (A.3). */
struct rostertable_move rostertable_in(enum rostertable_state state, Store__SubscribeKind kind);

/* Convert between the state and the flags of a row. */
enum rostertable_state rostertable_of_row(const Store__RosterRow *row);
void rostertable_to_row(enum rostertable_state state, Store__RosterRow *row);
