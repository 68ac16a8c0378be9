/* SPDX-License-Identifier: Apache-2.0 */
/* Sessions of applications and of the end users whom they log in.
 *
 * A session key is the token that EPASSoap issues, so that service accepts it too. Here it is
 * valid only while the session's record exists. Each handler ends the call. */
#pragma once

#include "node/soap/pws/pws_call.h"

/* Verifies the request's key, and calls next with call->session set, or ends the call. */
void pws_session_authenticate(struct pws_call *call, void (*next)(struct pws_call *call));

void pws_session_login_application(struct pws_call *call);
void pws_session_login_user(struct pws_call *call);
void pws_session_logout(struct pws_call *call);

/* Whether the key has been revoked, or its account removed, disabled or changed. */
bool pws_session_is_revoked(const struct pws_entry *session);

/* Removes a session with its users, endpoints and subscriptions, and withdraws its presence.
 * Then calls done, which may be NULL, asynchronously. */
void pws_session_end(struct pws_entry *session, void (*done)(void *arg), void *arg);

/* Ends the session and revokes its key, without waiting for either. */
void pws_session_terminate(struct pws_entry *session);
