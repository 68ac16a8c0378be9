/* SPDX-License-Identifier: Apache-2.0 */
/* A guest or an insider may not read a room's earlier messages, so no new message may repeat
 * one. A reply loses its quotation, and a correction is refused.
 *
 * Threads: any, with a view of that thread. */
#pragma once

#include "node/xmpp/core/xmpp_iq.h"

/* A groupchat message of a user, or of an occupant at another server. */
struct muc_earlier_post {
    const struct statedb_view *view;
    struct arena *arena;
    struct span room, sender; /* bare */
    struct xml_node *message;
};

struct muc_earlier_refusal {
    enum stanza_error_condition condition;
    const char *text; /* NULL: the message may be posted */
};

/* May change the message's body. */
struct muc_earlier_refusal muc_earlier_check(const struct muc_earlier_post *post);
