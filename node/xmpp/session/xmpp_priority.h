/* SPDX-License-Identifier: Apache-2.0 */
/* The priority of a client's elements (scheduler.h). Pure. */
#pragma once

#include "node/im/schedule/scheduler.h"

struct xml_node;

/* A client with so many uncommitted messages and requests is not typing. */
enum { XMPP_PRIORITY_FLOOD_COUNT = 8 };

struct xmpp_priority {
    bool is_bulk; /* it waits for the scheduler; otherwise only for the client's earlier
                     elements */
    enum scheduler_class class; /* which those earlier elements inherit */
};

struct xmpp_priority xmpp_priority_of(const struct xml_node *element, size_t unfinished_count);
