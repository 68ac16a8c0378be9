/* SPDX-License-Identifier: Apache-2.0 */
/* Occupation: a call, a meeting, an absence, an override or Do Not Disturb that a user's
 * publications report. Clients pick one resource of a contact, so it replaces <show/> and
 * <status/> in the presence of all the user's sessions, and in rooms. Priorities and all other
 * content stay.
 *
 * Every node composes for its own watchers. Only the client's own presence is mirrored, and
 * only that is an input of composition.h, so an occupation ends with its publication.
 *
 * Threads: the user's worker. */
#pragma once

#include "base/util/span.h"
#include "base/util/strbuf.h"

struct live_session;
struct presence;
struct user;

/* Appends a client's payload for a room. Occupants need no subscription, so they get the
 * activity, but not a published note. False if the payload stays as it is, as it does if the
 * session is invisible to the room. */
bool occupation_apply(struct user *u, const struct live_session *l, struct span room,
                      struct span body, struct strbuf *out);

/* Some clients copy the state of the user's other resources. If the payload repeats the
 * occupation, or one that has just ended, appends it with the state of the client's former
 * payload, and returns true. */
bool occupation_strip(const struct user *u, struct span body, struct span former,
                      struct strbuf *out);

/* Records directed presence in l->overrides, and returns a reference to it as the recipient
 * sees it. Only a subscriber gets a published note. A node that starts later lacks the record.
 */
struct presence *occupation_direct(struct user *u, struct live_session *l, struct presence *p);
/* Call at a broadcast, which replaces the directed presence of subscribers. */
void occupation_end_overrides(struct user *u, struct live_session *l);
/* Presence has arrived for the full JID `to`. While another server's room has refused or
 * removed the session, nothing is repeated to it, because it could take that for a join. */
void occupation_note_answer(struct user *u, struct span from, struct span to,
                            bool is_available);
/* Iterates, from *position = 0, over the directed presence to send again after a changed
 * occupation was broadcast. Returns a reference, or NULL at the end. */
struct presence *occupation_next_override(struct user *u, const struct live_session *l,
                                          size_t *position);

/* Updates l->composed. Returns whether there is or was one. */
bool occupation_compose(const struct user *u, struct live_session *l);

/* Whether the session has directed unavailable presence to that user since its last broadcast.
 */
bool occupation_is_hidden_from(const struct live_session *l, struct span address);
