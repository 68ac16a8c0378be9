/* SPDX-License-Identifier: Apache-2.0 */
/* User search (XEP-0055, jabber:iq:search) by account name and vCard fields. The setting
 * search.allowed controls access. */
#pragma once

#include "proto/xml/xml_node.h"

struct xmpp_iq;

void iq_search_handle(struct xmpp_iq *iq, const struct xml_node *payload);
