/* SPDX-License-Identifier: Apache-2.0 */
/* The client's side of SASL2 (XEP-0388) with Bind 2 (XEP-0386) and FAST (XEP-0484): one request
 * authenticates, and resumes or binds. The first login asks for a token; later ones use it. */
#pragma once

#include "tests/bench/load/load_client.h"

#define LOAD_SASL2_NS        "urn:xmpp:sasl:2"
#define LOAD_SASL2_MECHANISM "HT-SHA-256-NONE"

/* Appends the initial response for the client's FAST token. */
void load_sasl2_prove(const struct load_client *c, struct strbuf *ret_response);

/* Whether the additional data of a success shows that the server knows the FAST token. */
bool load_sasl2_is_proven(const struct load_client *c, struct span data);

/* Sends <authenticate/>. response is not yet in base64. */
void load_sasl2_authenticate(struct load_client *c, const char *mechanism,
                             struct span response);
