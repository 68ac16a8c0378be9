/* SPDX-License-Identifier: Apache-2.0 */
/* Identifies a user's client by the id it sends at each login (XEP-0388, 2.3: `<user-agent
 * id=''/>`).
 *
 * The id is never disclosed: the store uses one hash of it, and the generated resource
 * (XEP-0386) contains part of another. Both are the same on every node, so a device keeps its
 * identity. Pure. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"

#define USER_AGENT_KEY_SIZE 16
#define USER_AGENT_ID_MAX   256 /* bytes; it should be a UUID */
#define USER_AGENT_TAG_MAX  64  /* bytes of the client's tag in a resource */

/* user: prepared bare address. */
void user_agent_key(struct span user, struct span id, uint8_t ret_key[USER_AGENT_KEY_SIZE]);

/* Appends `tag/suffix` (XEP-0386, "Resource identifier generation"). A tag that is invalid in a
 * resource is omitted. */
void user_agent_resource(struct strbuf *out, struct span tag, struct span user, struct span id);
