/* SPDX-License-Identifier: Apache-2.0 */
/* Push notifications (XEP-0357): a client's <enable/> and <disable/>, and the requests to its
 * push service. A registration at the user's own domain is for APNs or FCM: its node is the
 * device token, and the form field `app` names the app. For Web Push the node is the endpoint,
 * and the fields `p256dh` and `auth` have the keys.
 *
 * Threads: the given worker. */
#pragma once

#include "node/xmpp/core/xmpp_iq.h"
#include "presenced/admin/v1/push.pb-c.h"

#define IQ_PUSH_NS "urn:xmpp:push:0"

void iq_push_handle(struct xmpp_iq *iq, const struct xml_node *payload);

/* Adds the feature to an account's disco#info while push notifications are on. */
void iq_push_advertise(const struct xmpp_iq *iq, struct xml_node *query);

/* Publishes a notification at the device's service. sender may be NULL. */
void iq_push_publish(struct im_worker *w, const Admin__PushDevice *device, const char *sender,
                     const char *text);

/* Handles an IQ result or error that was sent to the server. from: the verified sender. A
 * registration is removed when its push service does not know the node, or has answered only
 * errors for PUSH_DEVICE_REFUSED_DAYS. */
void iq_push_answered(struct im_worker *w, const struct stanza *answer, struct span from);
