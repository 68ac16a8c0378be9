/* SPDX-License-Identifier: Apache-2.0 */
/* SipService: lists registrations, subscriptions and publications. The admin loop passes a
 * query to the SIP thread (admin_hooks.h), which fills it in and returns it. */
#pragma once

#include "base/event/mailbox.h"
#include "base/util/arena.h"
#include "cluster/services/core/services_module.h"

enum sip_admin_list {
    SIP_ADMIN_REGISTRATIONS,
    SIP_ADMIN_SUBSCRIPTIONS,
    SIP_ADMIN_PUBLICATIONS
};

/* The fields of SipRecord. */
struct sip_admin_row {
    struct span user, source, transport, contact, user_agent, watcher, event, state;
    struct span key; /* set by sip_admin_add(): the order of the list, and the page token */
    uint64_t id;     /* tells rows with the same user, watcher and source apart */
    uint64_t node_id;
    uint32_t expires_s;
};

struct sip_admin_query {
    struct message message; /* used by the thread that holds the query */
    void *taker;            /* likewise */
    enum sip_admin_list list;
    struct span user; /* bare JID; SPAN_NONE for all users */

    uint64_t last_user, ordinal; /* for the taker: numbers a user's publications */

    /* Set by the requester. */
    struct rpc_call *call;
    struct loop *home;
    struct arena arena;
    struct sip_admin_row *rows;
    size_t row_count, page_size, total;
    struct span after, before; /* rows outside these keys are only counted */
    struct strbuf key;
    int rc;
};

/* Counts a row. If it may belong to the page, returns its copy, valid until the next call. */
struct sip_admin_row *sip_admin_add(struct sip_admin_query *query,
                                    const struct sip_admin_row *row);

/* Returns the query, exactly once. rc: 0, or ERR_CLOSED. Any thread. */
void sip_admin_answer(struct sip_admin_query *query, int rc);

extern const struct services_module sip_admin_module;
