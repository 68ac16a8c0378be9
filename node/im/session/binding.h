/* SPDX-License-Identifier: Apache-2.0 */
/* Resource binding (RFC 6120, 7). See resumption.h for resuming on another stream.
 *
 *   claim -> applied -> take over the resource -> follow the feed -> bound()
 *
 * Without a leader no claim can commit, but users can still log in with a provisional session.
 * It exchanges presence, and messages as early copies. It receives its inbox and becomes
 * resumable once its claim is applied.
 *
 * A takeover reads only the messages after the claim. So no other node resumes the session
 * until its client has confirmed the earlier ones. */
#pragma once

#include "node/im/session/session.h"

struct user;

/* Implement session_bind() and session_request_cancel(). */
void binding_bind(struct im_worker *w, const struct session_options *options,
                  const struct frontend *frontend, void *arg, session_bound_fn bound,
                  struct session_request **ret_request);
void binding_cancel(struct session_request *r);
/* Call when the client has confirmed stanzas. */
void binding_acked(struct session *s);
