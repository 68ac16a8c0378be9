/* SPDX-License-Identifier: Apache-2.0 */
/* Abroad: users of this worker and their contacts at domains that others serve (gates.h): which
 * of those can be reached now, and what was seen of whom there.
 *
 * As soon as a domain can be reached, its contacts are told who is there, and asked the same;
 * when it cannot be reached any more, clients see its contacts leave. Each node does so for the
 * sessions that it serves.
 *
 * Threads: the worker given; abroad_tell() any. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/span.h"

struct im;
struct im_worker;
struct presence;
struct user;

enum { ABROAD_SEEN_MAX = 5000 }; /* of one user; what is beyond it is not seen to leave */

/* Tells all workers here of a domain. node: that has a new connection of it, or 0. is_reached:
 * somebody has one. */
void abroad_tell(struct im *im, struct span domain, uint64_t node, bool is_reached);

/* The user's clients are shown presence of a contact abroad. */
void abroad_seen(struct user *u, const struct presence *p);

/* Sends the contact the user's request to see him, which is not answered yet. */
void abroad_ask_again(struct im_worker *w, struct span user, struct span contact);

void abroad_done(struct im_worker *w);
