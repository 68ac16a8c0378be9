/* SPDX-License-Identifier: Apache-2.0 */
/* The subscription states of a user's contacts, sorted by JID. Every user with a local session
 * has one, so it takes two allocations and only nine bytes a contact besides the JIDs.
 *
 * Pure: plain data; a zeroed table is valid and empty. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"

struct user_contact {
    bool is_to : 1;    /* the user is subscribed to the contact */
    bool is_from : 1;  /* the contact is subscribed to the user */
    bool is_asked : 1; /* the user's subscribe request is pending */
};

struct contact_table_entry;

struct contact_table {
    struct contact_table_entry *entries;
    struct strbuf names;
    uint32_t count, capacity;
    uint32_t unused_size; /* bytes of names whose contacts were removed */
};

/* Leaves the table empty. */
void contact_table_done(struct contact_table *t);

/* All false if the contact is not in the table. */
struct user_contact contact_table_find(const struct contact_table *t, struct span contact);

/* A state that is all false removes the contact. contact: less than 64 KiB, and not borrowed
 * from the table. */
void contact_table_set(struct contact_table *t, struct span contact, struct user_contact state);

/* position < t->count. The JID is borrowed until the next change. */
struct user_contact contact_table_at(const struct contact_table *t, size_t position,
                                     struct span *ret_contact);
