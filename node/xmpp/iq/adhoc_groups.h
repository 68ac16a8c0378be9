/* SPDX-License-Identifier: Apache-2.0 */
/* Ad-hoc commands (XEP-0050) by which any user adds a directory group to the contact list, or
 * removes one. The submitted form says which step a request is, so there is no command state.
 *
 * Threads: the user's worker. */
#pragma once

#include "base/util/span.h"

struct adhoc;
struct xmpp_iq;

bool adhoc_groups_has(struct span node);

/* Calls each() with the node and name of both commands, unless there are no groups. */
void adhoc_groups_each(const struct xmpp_iq *iq,
                       void (*each)(const char *node, const char *name, void *arg), void *arg);

/* Answers a valid request from a local session. adhoc has a session ID. */
void adhoc_groups_handle(struct xmpp_iq *iq, const struct adhoc *adhoc);
