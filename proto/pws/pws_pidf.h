/* SPDX-License-Identifier: Apache-2.0 */
/* Basic and rich presence of the Presence Web Service. Rich presence is Cisco's dialect of
 * PIDF, which applications also send without namespaces. Pure. */
#pragma once

#include "proto/presence/presence_state.h"
#include "proto/pws/pws_error.h"
#include "proto/xml/xml_node.h"

#define PWS_PIDF_TUPLE      "cisco-pws" /* of a login and of basic presence */
#define PWS_PIDF_OVERRIDE   "pws-override"
#define PWS_PIDF_PERSISTENT "pws-persistent" /* an override that outlasts the session */

/* What an application sets. Lives in the arena. */
struct pws_pidf_change {
    struct presence_state state; /* no tuple: publish nothing */
    bool is_override;
    bool clears_override;
};

/* Both return PWS_OK or an error. The element gets the namespaces that it lacks. */
enum pws_error pws_pidf_read_basic(struct span value, bool is_override, struct arena *arena,
                                   struct pws_pidf_change *ret_change);
enum pws_error pws_pidf_read_rich(struct xml_node *root, bool is_override, struct arena *arena,
                                  struct pws_pidf_change *ret_change);

/* AVAILABLE, BUSY, DND, AWAY or UNAVAILABLE; UNKNOWN for NULL. */
const char *pws_pidf_basic(const struct presence_state *state);

/* Writes the presence element. user: a bare IM address. state and display_name may be NULL. */
void pws_pidf_write(struct xml_builder *b, struct span user, const char *display_name,
                    const struct presence_state *state);
