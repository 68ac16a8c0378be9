/* SPDX-License-Identifier: Apache-2.0 */
/* SIP requests from and for the users of peer clusters (directory_home.h). */
#pragma once

#include "cluster/services/directory/directory_home.h"
#include "node/sip/core/sip_incoming.h"

/* Whether a URI that names no local user names a peer's user, by the rules of sip_target.h. The
 * result lives in the request's arena. */
bool sip_home_find(struct sip_incoming *request, const struct sip_msg_uri *uri,
                   struct directory_home *ret_home);

/* If the URI names a peer's user, answers the request and returns true: with 302 and the home's
 * nodes for the same transport (RFC 3261, 8.3 and 10.3), or with 480 while none can be reached.
 */
bool sip_home_redirect(struct sip_incoming *request, const struct sip_msg_uri *uri);
