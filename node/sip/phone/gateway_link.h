/* SPDX-License-Identifier: Apache-2.0 */
/* A central node's link to one presence gateway: back-end subscriptions to the phone state of
 * users, and their DND published to the gateway. gateway_users.h selects the users. */
#pragma once

#include "cluster/services/telephony/phone/phone_line.h"
#include "node/sip/core/sip_context.h"
#include "proto/rpc/object/kinds_phone.h"

struct gateway_link;

enum { GATEWAY_LINK_DND_S = 300 }; /* the lifetime of DND at the gateway */

/* The gateway is borrowed until gateway_link_adopt() replaces it. */
struct gateway_link *gateway_link_new(struct sip_context *context,
                                      const Admin__PresenceGateway *gateway);

/* Ends the subscriptions. With is_removed, their state is withdrawn too. */
void gateway_link_free(struct gateway_link *link, bool is_removed);

/* Whether the link was made for a gateway with the same name, address and options. If so,
 * it uses this object from now on. */
bool gateway_link_adopt(struct gateway_link *link, const Admin__PresenceGateway *gateway);

/* Call it each second. Stores the gateway's status, and returns true when an outage has ended.
 */
bool gateway_link_tick(struct gateway_link *link);

struct gateway_link_user {
    const char *address;
    const char *id; /* as directory_user_fold_id() gives it; NULL: the user was removed */
    const char *telephone_number;
    struct phone_line_list lines;
    bool is_responsible; /* false: another node handles the user */
    bool is_followed;    /* somebody may see the user's calls */
    bool is_dnd;
    bool was_dnd;   /* the gateway may still have DND set */
    bool retries;   /* retry a subscription that the gateway refused */
    bool refreshes; /* also refresh the others, which the gateway may have lost */
};

/* Starts or ends the user's subscription, and sets or clears DND, as needed. */
void gateway_link_update(struct gateway_link *link, const struct gateway_link_user *user);
