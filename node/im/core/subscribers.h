/* SPDX-License-Identifier: Apache-2.0 */
/* The contacts who are subscribed to a user's presence, packed into one allocation.
 *
 * Every node needs this for every online user, so it is small: a contact in the user's own
 * domain takes its local part and two bytes. It is immutable; load it again after a change.
 * Release it with free(). */
#pragma once

#include "base/util/span.h"

struct statedb_view;
struct subscribers;

/* Returns 0 or a store error. */
int subscribers_load(const struct statedb_view *view, struct span user,
                     struct subscribers **ret_subscribers);

/* Whether the user's block list has any entry. */
bool subscribers_has_blocks(const struct subscribers *s);

/* user: the user that the list was loaded for. contact: a bare JID, borrowed for the call. */
typedef void (*subscribers_fn)(struct span contact, void *arg);
void subscribers_each(const struct subscribers *s, struct span user, subscribers_fn each,
                      void *arg);
bool subscribers_has(const struct subscribers *s, struct span user, struct span contact);
