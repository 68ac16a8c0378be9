/* SPDX-License-Identifier: Apache-2.0 */
/* Ends the streams that logged in with a token, when that login ends at the identity provider
 * or its user leaves the telephony cluster (grant_revocation.h).
 *
 * Each worker polls for logouts while it has such streams. A session without a stream is not
 * ended, but the login's tokens cannot resume it.
 *
 * Threads: the user's worker only. */
#pragma once

struct xmpp_session;

/* end is called, from a timer, for a stream that must end. */
void xmpp_logout_watch(struct xmpp_session *f, void (*end)(struct xmpp_session *f));
void xmpp_logout_forget(struct xmpp_session *f);
