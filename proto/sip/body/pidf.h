/* SPDX-License-Identifier: Apache-2.0 */
/* Parses PIDF (RFC 3863) with the data model (RFC 4479), RPID (RFC 4480) and service
 * capabilities (RFC 5196) into presence state.
 *
 * It also reads Cisco's dialects (the pre-RFC namespace of RPID, Cisco's own namespaces, a
 * status inside the person, activities inside a tuple's status) and XMPP's show element (RFC
 * 8048). Elements are matched by namespace, never by prefix, and pidf_rich.h keeps the others.
 * The state is as published: composition decides what "closed" with "busy" means. Pure. */
#pragma once

#include "proto/presence/presence_state.h"
#include "proto/sip/body/body_xml.h"

#define PIDF_TYPE "application/pidf+xml"
#define PIDF_CPIM_TYPE                                                                         \
    "application/cpim-pidf+xml" /* the same format; Cisco phones request it */

#define PIDF_NS            "urn:ietf:params:xml:ns:pidf"
#define PIDF_NS_DATA_MODEL "urn:ietf:params:xml:ns:pidf:data-model"
#define PIDF_NS_RPID       "urn:ietf:params:xml:ns:pidf:rpid"
#define PIDF_NS_OLD_RPID   "urn:ietf:params:xml:ns:pidf:status:rpid"
#define PIDF_NS_CISCO      "urn:cisco:params:xml:ns:pidf:rpid"
#define PIDF_NS_CAPS       "urn:ietf:params:xml:ns:pidf:caps"
#define PIDF_NS_OLD_CAPS   "urn:ietf:params:xml:ns:pidf:servcaps"
#define PIDF_NS_XMPP       "jabber:client"

/* Lives in the arena. */
struct pidf_document {
    struct span entity;           /* the URI as written; empty when it is missing */
    struct presence_state fields; /* for presence_state_new() */
    const char *error;            /* after a failure: one sentence */
};

/* Returns 0, ERR_PROTOCOL (400) or ERR_TOO_BIG (413). parser may be NULL; one that is kept
 * between calls is faster. A person without a tuple gets a tuple with the id "person". */
int pidf_parse(struct xml_document_parser *parser, struct span body, struct arena *arena,
               struct pidf_document *ret_document);

/* The same for a presence element that is parsed already. */
void pidf_read_root(const struct xml_node *root, struct arena *arena,
                    struct pidf_document *ret_document);
