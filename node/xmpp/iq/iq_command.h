/* SPDX-License-Identifier: Apache-2.0 */
/* Ad-hoc commands (XEP-0050) for service administration (XEP-0133). A command runs as a
 * sequence of admin API calls on behalf of the user, authorized by the account's admin role.
 *
 * Threads: the user's worker. */
#pragma once

#include "proto/rpc/rpc_call.h"
#include "proto/xml/xml_node.h"

struct xmpp_session;
struct xmpp_iq;

void iq_command_handle(struct xmpp_iq *iq, const struct xml_node *payload);

/* Deletes the requester's account. The stream may end before the reply reaches the client. */
void iq_command_remove_account(struct xmpp_iq *iq);

/* The requester's admin role; RPC_ROLE_UNSET if none, or if administrators must use single
 * sign-on and this session has not. */
enum rpc_role iq_command_role(const struct xmpp_iq *iq);

/* Answers disco#items with the commands that the requester may run, including adhoc_groups.h.
 */
void iq_command_list(struct xmpp_iq *iq);

/* Cancels the stream's command: the current call completes and no further call is made.
 * has_session: the session continues and is notified. */
void iq_command_cancel(struct xmpp_session *f, bool has_session);

/* The user of a bound stream, as the audit trail and the admin API name a caller. */
struct rpc_caller iq_command_caller(const struct xmpp_session *f, enum rpc_role role);
