/* SPDX-License-Identifier: Apache-2.0 */
/* Occupation: a call, a meeting or Do Not Disturb that a user's publications report. Clients
 * pick one resource of a contact, so it replaces <show/> and <status/> in the presence of all
 * the user's sessions, and in rooms. Priorities and all other content stay.
 *
 * Every node composes for its own watchers. Only the client's own presence is mirrored, and
 * only that is an input of composition.h, so an occupation ends with its publication.
 *
 * Threads: the user's worker. */
#pragma once

#include <stdbool.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"

struct live_session;
struct user;

/* Appends a client's presence payload as others see it. False if it stays as it is. */
bool occupation_apply(const struct user *u, struct span body, struct strbuf *out);

/* Some clients copy the state of the user's other resources. If the payload repeats the
 * occupation, appends it with the state of the client's former payload, and returns true. */
bool occupation_strip(const struct user *u, struct span body, struct span former,
                      struct strbuf *out);

/* Updates l->composed. Returns whether there is or was one. */
bool occupation_compose(const struct user *u, struct live_session *l);
