/* SPDX-License-Identifier: Apache-2.0 */
/* External service discovery (XEP-0215), for the services that clients need for calls. Pure. */
#pragma once

#include "proto/auth/turn_server.h"
#include "proto/xml/xml_node.h"

enum extdisco_request { EXTDISCO_NONE, EXTDISCO_SERVICES, EXTDISCO_CREDENTIALS };

/* Parses the payload of an IQ get. *ret_wanted is the service filter; SPAN_NONE and port 0
 * match any. Also returns NONE for a credentials request that names no service. */
enum extdisco_request extdisco_parse(const struct xml_node *payload,
                                     struct turn_server *ret_wanted);
bool extdisco_is_wanted(const struct turn_server *s, const struct turn_server *wanted);

/* Adds `<service/>` to an answer. credentials: NULL for none. */
void extdisco_add(struct arena *arena, struct xml_node *answer, const struct turn_server *s,
                  const struct turn_server_credentials *credentials);
