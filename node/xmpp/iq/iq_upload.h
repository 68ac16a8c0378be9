/* SPDX-License-Identifier: Apache-2.0 */
/* HTTP upload service (XEP-0363) at upload.DOMAIN: discovery, slots, and tickets for private
 * files.
 *
 * It serves users and components. Threads: the requester's worker. */
#pragma once

#include "base/util/span.h"

struct cluster_settings;
struct strbuf;
struct upload_config;
struct xml_node;
struct xmpp_iq;

enum {
    IQ_UPLOAD_SLOT_S = 300,   /* time allowed to start the upload */
    IQ_UPLOAD_TICKET_S = 120, /* and the download of a private file */
};

/* Whether the domain is the upload service. place may be NULL. */
bool iq_upload_is_for(const struct upload_config *place, struct span domain);
void iq_upload_handle(struct xmpp_iq *iq);

/* Adds the service to the domain's disco#items. */
void iq_upload_list(const struct xmpp_iq *iq, struct xml_node *items);

/* Appends the base URL of this cluster's files, without a trailing slash. Any thread. */
void iq_upload_base(const struct upload_config *place, const struct cluster_settings *settings,
                    struct strbuf *out);
