/* SPDX-License-Identifier: Apache-2.0 */
/* muc#owner requests (XEP-0045, 10): room configuration, its owners and admins, and room
 * destruction. Threads: the user's worker. */
#pragma once

#include "node/xmpp/core/xmpp_iq.h"
#include "proto/xmpp/muc/muc_config.h"

/* `<query/>` of muc#owner. */
void muc_iq_owner_handle(struct xmpp_iq *iq, const struct xml_node *payload);

/* Converts stored options to their XEP-0045 form, without the user lists. Borrows the
 * strings. */
void muc_iq_owner_show(const Store__RoomConfig *stored, struct muc_config *ret_config);
/* Overwrites the stored options with the fields that a form contains, except the user lists. */
void muc_iq_owner_take(struct arena *arena, const struct muc_config *given,
                       Store__RoomConfig *c);
