/* SPDX-License-Identifier: Apache-2.0 */
/* Mapping between SIP URIs and IM addresses (RFC 7247, 6).
 *
 * Characters that a JID's local part may not have are escaped as in XEP-0106, and those that a
 * URI's user part may not have with %. Port and password are dropped. Pure. */
#pragma once

#include "base/util/strbuf.h"
#include "proto/sip/sip_msg.h"

/* The prepared bare address of a sip, sips, pres or im URI, in the arena. A URI without a user
 * gives a domain. Returns 0 or ERR_INVALID. */
int sip_address_from_uri(const struct sip_msg_uri *uri, struct arena *arena,
                         struct span *ret_address);

/* The same from the text of a URI. */
int sip_address_from_text(struct span uri, struct arena *arena, struct span *ret_address);

/* Appends "sip:user@domain" for a prepared address. A resource becomes the gr parameter. */
void sip_address_to_uri(struct strbuf *out, struct span address);

/* Whether two sip or sips URIs are equivalent (RFC 3261, 19.1.4). */
bool sip_address_is_equivalent(const struct sip_msg_uri *a, const struct sip_msg_uri *b);

/* Decodes the %-escapes of a user part or parameter once, into the arena. Returns 0, or
 * ERR_INVALID for a bad escape, a control character or bad UTF-8. */
int sip_address_unescape(struct span text, struct arena *arena, struct span *ret_text);
