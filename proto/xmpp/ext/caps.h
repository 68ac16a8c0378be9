/* SPDX-License-Identifier: Apache-2.0 */
/* Entity capabilities of clients (XEP-0115): parses them from presence, builds the disco#info
 * request and verifies the response.
 *
 * The request's id encodes what was asked, so handling the response needs no state. */
#pragma once

#include "base/util/strbuf.h"
#include "proto/xml/xml_node.h"
#include "proto/xmpp/core/stanza.h"

enum { CAPS_TEXT_MAX = 256 }; /* maximum bytes of each field below */

struct caps {
    struct span hash; /* hash name; SPAN_NONE: legacy format */
    struct span node, ver;
};

/* Reads the `<c/>` of a presence. Returns false if it is missing or unusable. */
bool caps_find(const struct xml_node *presence, struct caps *ret_caps);

/* Builds the disco#info request for these capabilities. */
struct xml_node *caps_request(struct arena *arena, const struct caps *caps, struct span from,
                              struct span to);
/* Whether an IQ result or error answers such a request. Returns the requested caps without
 * node, and the `<query/>`, or NULL if the client gave none. */
bool caps_answer(const struct stanza *iq, struct caps *ret_caps,
                 const struct xml_node **ret_query);

/* Appends the hash ("sha-1", ...) of the identities, features and forms of a `<query/>` (5.1).
 * Returns false and appends nothing if the hash is unknown or the query is ambiguous. */
bool caps_ver(const struct xml_node *query, struct span hash, struct arena *arena,
              struct strbuf *out);
/* Whether the query has that hash (5.4). Only then may the result be used for other clients
 * with this `ver`. */
bool caps_verify(const struct xml_node *query, const struct caps *caps, struct arena *arena);

/* Appends the node names of the +notify interests ("NODE+notify"), each NUL-terminated. */
void caps_interests(const struct xml_node *query, struct strbuf *out);
