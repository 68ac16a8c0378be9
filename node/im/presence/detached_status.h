/* SPDX-License-Identifier: Apache-2.0 */
/* The status of a session that awaits resumption. If its presence has <yield/>, it takes the
 * <show/> and <status/> of the user's connected session whose presence is the latest. A
 * sleeping computer then cannot overrule the user. The client sends its presence again when it
 * resumes.
 *
 * Threads: the user's worker. */
#pragma once

struct user;

#define DETACHED_STATUS_NS "urn:presenced:session:0"

/* Whether this node has such a session of the user. Both functions accept NULL. */
bool detached_status_applies(const struct user *u);
/* Call after the user's presence has changed, or a session was detached. */
void detached_status_follow(struct user *u);
