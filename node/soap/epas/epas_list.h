/* SPDX-License-Identifier: Apache-2.0 */
/* Runs an operation whose request is a list of entries and whose response has a status for
 * each.
 *
 * Entries are handled in order, so each sees the effect of those before it. A failed entry does
 * not stop the rest. */
#pragma once

#include "node/soap/epas/epas_call.h"

enum { EPAS_LIST_ENTRIES_MAX = 1000 };

struct epas_entry {
    const struct xml_node *element;
    const struct xml_node *parent; /* the container element, or the request */
    const char *address;           /* set by plan, if the entry names a contact */
    struct epas_status status;
    struct epas_step *first, *last; /* the commands to propose */
};

struct epas_list_type {
    const char *container; /* the element around the entries; NULL: the request itself */
    const char *entry;
    const char *reply_container; /* repeated in the response with its name; NULL: omitted */
    /* Queues the entry's commands with epas_list_add(), or sets entry->status. */
    void (*plan)(struct epas_call *call, struct epas_entry *entry);
    /* Adds the attributes that identify the entry to its status element. */
    void (*describe)(struct epas_call *call, const struct epas_entry *entry);
};

/* Ends the call when all entries are done. */
void epas_list_run(struct epas_call *call, const struct epas_list_type *type);

/* Queues a command whose body is a new message of the given type, and returns that message. An
 * optional command may be refused without failing the entry. */
void *epas_list_add(struct epas_call *call, struct epas_entry *entry,
                    const ProtobufCMessageDescriptor *type, bool is_optional);

/* Queues a presence subscription stanza from the user to the entry's address. */
Store__Subscribe *epas_list_subscribe(struct epas_call *call, struct epas_entry *entry,
                                      Store__SubscribeKind kind, bool is_optional);
