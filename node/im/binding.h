/* SPDX-License-Identifier: Apache-2.0 */
/* Binding: how a session begins (resumption.h: how it goes on over another stream).
 *
 *     claim -> applied -> take over the resource -> follow the feed -> bound()
 *
 * While no node leads there are no claims, and people sign in all the same: the session is
 * provisional. It shows presence and talks by early copies; it gets its inbox, and can be
 * resumed, when its claim is applied. */
#pragma once

#include <stdbool.h>

#include "node/im/session.h"

struct user;

/* session_bind() and session_request_cancel(). */
void binding_bind(struct im_worker *w, const struct session_wish *wish,
                  const struct front *front, void *arg, session_bound_fn bound,
                  struct session_request **ret_request);
void binding_cancel(struct session_request *r);
