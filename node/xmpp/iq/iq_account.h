/* SPDX-License-Identifier: Apache-2.0 */
/* Password change for the logged-in user with jabber:iq:register (XEP-0077, 3.3). This module
 * neither creates nor deletes accounts.
 *
 * The client must prove the current password, at its login or in the form field old_password.
 * A token or a certificate can be revoked, and would otherwise yield a password that outlasts
 * it. Each change is logged and audited.
 *
 * The verifiers are derived on the thread pool, and the session's later durable stanzas wait
 * meanwhile. After the commit this session continues and the user's other sessions end with
 * not-authorized. Each stream allows one change at a time. Passwords are wiped after use, in
 * the stanza too.
 *
 * IQ handler (xmpp_iq.h). Threads: the user's worker. */
#pragma once

struct xml_node;
struct xmpp_session;
struct xmpp_iq;

void iq_account_handle(struct xmpp_iq *iq, const struct xml_node *payload);

/* Abandons a change that is not yet proposed when the stream loses its session. has_session:
 * the session still exists, so the client gets an error if it resumes. */
void iq_account_cancel(struct xmpp_session *f, bool has_session);
