/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldap_dn.h"

#include <ldap.h>
#include <strings.h>

#include "base/util/cleanup.h"

struct ldap_dn {
    LDAPDN rdns; /* the entry's own first; NULL if malformed or empty */
    size_t count;
};

static struct ldap_dn ldap_dn_parse(const char *text)
{
    struct ldap_dn dn = {0};
    if (ldap_str2dn(text, &dn.rdns, LDAP_DN_FORMAT_LDAP) != LDAP_SUCCESS)
        dn.rdns = NULL;
    while (dn.rdns && dn.rdns[dn.count])
        dn.count++;
    return dn;
}

static void ldap_dn_done(struct ldap_dn *dn)
{
    ldap_dnfree(dn->rdns);
}

static bool ldap_dn_text_is(struct berval text, const char *other, size_t size)
{
    return text.bv_len == size && (size == 0 || strncasecmp(text.bv_val, other, size) == 0);
}

static bool ldap_dn_rdn_equal(LDAPRDN a, LDAPRDN b)
{
    for (; *a && *b; a++, b++)
        if (!ldap_dn_text_is((*a)->la_attr, (*b)->la_attr.bv_val, (*b)->la_attr.bv_len) ||
            !ldap_dn_text_is((*a)->la_value, (*b)->la_value.bv_val, (*b)->la_value.bv_len))
            return false;
    return !*a && !*b;
}

bool ldap_dn_is_within(const char *dn, const char *base)
{
    CLEANUP(ldap_dn_done) struct ldap_dn inner = ldap_dn_parse(dn);
    CLEANUP(ldap_dn_done) struct ldap_dn outer = ldap_dn_parse(base);
    if (outer.count == 0 || inner.count < outer.count)
        return false;
    for (size_t i = 0; i < outer.count; i++)
        if (!ldap_dn_rdn_equal(inner.rdns[inner.count - outer.count + i], outer.rdns[i]))
            return false;
    return true;
}

bool ldap_dn_own_value(const char *dn, const char *attribute, struct strbuf *out)
{
    CLEANUP(ldap_dn_done) struct ldap_dn parts = ldap_dn_parse(dn);
    for (LDAPAVA **pair = parts.count ? parts.rdns[0] : NULL; pair && *pair; pair++) {
        if (!ldap_dn_text_is((*pair)->la_attr, attribute, strlen(attribute)))
            continue;
        strbuf_add(out, span_of((*pair)->la_value.bv_val, (*pair)->la_value.bv_len));
        return true;
    }
    return false;
}

void ldap_dn_path(const char *dn, const char *base, struct strbuf *out)
{
    CLEANUP(ldap_dn_done) struct ldap_dn parts = ldap_dn_parse(dn);
    CLEANUP(ldap_dn_done) struct ldap_dn outer = ldap_dn_parse(base);
    if (!parts.rdns || parts.count < 2)
        return;
    for (size_t i = parts.count > outer.count + 1 ? parts.count - outer.count - 1 : 1; i > 0;
         i--) {
        const struct berval name = parts.rdns[i][0]->la_value;
        strbuf_add(out, span_of(name.bv_val, name.bv_len));
        strbuf_add_text(out, i > 1 ? "/" : "");
    }
}
