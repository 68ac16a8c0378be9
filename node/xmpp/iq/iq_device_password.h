/* SPDX-License-Identifier: Apache-2.0 */
/* The requests by which users list, make and revoke their device passwords
 * (docs/reference/protocol/sasl.md). A session that has logged in with one may do none of this.
 *
 * An IQ handler (xmpp_iq.h). Threads: the user's worker; SCRAM's keys are derived on the pool.
 */
#pragma once

struct xml_node;
struct xmpp_iq;
struct xmpp_session;

#define IQ_DEVICE_PASSWORD_NS "urn:presenced:device-passwords:0"

enum {
    IQ_DEVICE_PASSWORD_LOGIN_S = 600,   /* the age of a login that may make one */
    IQ_DEVICE_PASSWORD_LABEL_MAX = 100, /* bytes */
    IQ_DEVICE_PASSWORD_DAYS_MAX = 3650,
};

void iq_device_password_handle(struct xmpp_iq *iq, const struct xml_node *payload);

/* The stream has ended, so a change in progress gets no result. With has_session, it is
 * refused.
 */
void iq_device_password_cancel(struct xmpp_session *f, bool has_session);
