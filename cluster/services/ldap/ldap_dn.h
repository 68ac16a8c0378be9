/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of distinguished names (RFC 4514). ASCII case is ignored. Pure; threads: any. */
#pragma once

#include "base/util/strbuf.h"

/* Whether the DN is the base or lies below it. False if either is malformed. */
bool ldap_dn_is_within(const char *dn, const char *base);

/* Appends the value that the DN's first RDN has for an attribute; false if it has none. */
bool ldap_dn_own_value(const char *dn, const char *attribute, struct strbuf *out);

/* Appends the names of the containers between the base and the entry, from the top, as
 * "Europe/Sales". If there are none, it appends the name of the entry's parent. */
void ldap_dn_path(const char *dn, const char *base, struct strbuf *out);
