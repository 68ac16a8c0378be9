/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldap_schema.h"

#include <ctype.h>
#include <stdlib.h>
#include <strings.h>
#include <time.h>

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"

#define LDAP_SCHEMA_AD_CAPABILITY "1.2.840.113556.1.4.800" /* LDAP_CAP_ACTIVE_DIRECTORY_OID */

static const struct ldap_schema_preset {
    const char *field, *active_directory, *openldap;
} ldap_schema_presets[LDAP_SCHEMA_FIELD_COUNT] = {
    [LDAP_SCHEMA_USER_ID] = {"name", "sAMAccountName", "uid"},
    [LDAP_SCHEMA_MAIL] = {"mail", "mail", "mail"},
    [LDAP_SCHEMA_DIRECTORY_URI] = {"directory_uri", "mail", "mail"},
    [LDAP_SCHEMA_UPN] = {"user_principal_name", "userPrincipalName", NULL},
    [LDAP_SCHEMA_LAST_NAME] = {"last_name", "sn", "sn"},
    [LDAP_SCHEMA_MANAGER] = {"manager", "manager", "manager"},
    [LDAP_SCHEMA_DISPLAY_NAME] = {"display_name", "displayName", "displayName"},
    [LDAP_SCHEMA_FIRST_NAME] = {"first_name", "givenName", "givenName"},
    {"middle_name", "middleName", "initials"},
    {"title", "title", "title"},
    {"department", "department", "departmentNumber"},
    [LDAP_SCHEMA_FIRST_NUMBER] = {"telephone_number", "telephoneNumber", "telephoneNumber"},
    {"mobile_number", "mobile", "mobile"},
    {"home_number", "homePhone", "homePhone"},
    {"pager_number", "pager", "pager"},
};

static const struct ldap_schema ldap_schema_active_directory = {
    .is_active_directory = true,
    .id_attribute = "objectGUID",
    .password_attribute = "pwdLastSet",
    .expiry_attribute = "accountExpires",
    /* Bit 2 of userAccountControl marks a disabled account. */
    .user_filter = "(&(objectClass=user)(!(objectClass=computer))"
                   "(!(userAccountControl:1.2.840.113556.1.4.803:=2)))",
    .group_filter = "(&(objectClass=group)(!(isCriticalSystemObject=TRUE)))",
    .photo_attributes = {"thumbnailPhoto", "jpegPhoto"},
};

static const struct ldap_schema ldap_schema_openldap = {
    .id_attribute = "entryUUID",
    .password_attribute = "pwdChangedTime", /* of the ppolicy overlay */
    .user_filter = "(objectClass=inetOrgPerson)",
    .group_filter = "(|(objectClass=groupOfNames)(objectClass=groupOfUniqueNames)"
                    "(objectClass=posixGroup))",
    .photo_attributes = {"jpegPhoto", "thumbnailPhoto"},
};

const char *ldap_schema_field(size_t position)
{
    return ldap_schema_presets[position].field;
}

/* The position of the field in "FIELD=ATTRIBUTE", or LDAP_SCHEMA_FIELD_COUNT. */
static size_t ldap_schema_mapped_field(const char *mapping)
{
    const struct span field = span_of(mapping, strcspn(mapping, "="));
    size_t i = LDAP_SCHEMA_UPN;
    while (i < LDAP_SCHEMA_FIELD_COUNT && !span_is(field, ldap_schema_presets[i].field))
        i++;
    return mapping[field.size] ? i : LDAP_SCHEMA_FIELD_COUNT;
}

static bool ldap_schema_maps_photo(const char *mapping)
{
    return span_has_prefix(span_text(mapping), SPAN("photo="));
}

static int ldap_schema_read_root(struct ldap_conn *c, LDAPMessage *entry, void *arg)
{
    bool *is_active_directory = arg;
    struct berval **values = ldap_get_values_len(c->ld, entry, "supportedCapabilities");
    for (size_t i = 0; values && values[i]; i++)
        if (span_is(span_of(values[i]->bv_val, values[i]->bv_len), LDAP_SCHEMA_AD_CAPABILITY))
            *is_active_directory = true;
    ldap_value_free_len(values);
    return 0;
}

static void ldap_schema_override(struct ldap_schema *schema, size_t field,
                                 const char *attribute)
{
    if (attribute[0])
        schema->attributes[field] = strcasecmp(attribute, "none") == 0 ? NULL : attribute;
}

int ldap_schema_resolve(struct ldap_conn *c, const struct ldap_source *source,
                        struct ldap_schema *ret_schema)
{
    const Admin__LdapDirectory *d = source->directory;
    bool is_ad = strcmp(source->server_type, "active-directory") == 0;
    if (strcmp(source->server_type, "auto") == 0) {
        struct ldap_conn_search root = {
            .base = "",
            .scope = LDAP_SCOPE_BASE,
            .filter = "(objectClass=*)",
            .attributes = (const char *const[]){"supportedCapabilities", NULL},
            .entry = ldap_schema_read_root,
            .arg = &is_ad};
        const int rc = ldap_conn_search(c, &root);
        if (rc < 0 && rc != ERR_NOT_FOUND)
            return rc;
    }
    struct ldap_schema schema = is_ad ? ldap_schema_active_directory : ldap_schema_openldap;
    for (size_t i = 0; i < LDAP_SCHEMA_FIELD_COUNT; i++)
        schema.attributes[i] =
            is_ad ? ldap_schema_presets[i].active_directory : ldap_schema_presets[i].openldap;
    if (source->user_filter)
        schema.user_filter = source->user_filter;
    if (source->group_filter)
        schema.group_filter = source->group_filter;
    if (source->user_id_attribute[0])
        schema.attributes[LDAP_SCHEMA_USER_ID] = source->user_id_attribute;
    ldap_schema_override(&schema, LDAP_SCHEMA_MAIL, d->mail_attribute);
    ldap_schema_override(&schema, LDAP_SCHEMA_DIRECTORY_URI, d->directory_uri_attribute);
    for (size_t i = 0; i < d->n_attribute_map; i++) {
        const size_t field = ldap_schema_mapped_field(d->attribute_map[i]);
        if (field < LDAP_SCHEMA_FIELD_COUNT)
            ldap_schema_override(&schema, field, strchr(d->attribute_map[i], '=') + 1);
        if (!ldap_schema_maps_photo(d->attribute_map[i]))
            continue;
        const char *attribute = strchr(d->attribute_map[i], '=') + 1;
        schema.photo_attributes[0] = strcasecmp(attribute, "none") == 0 ? NULL : attribute;
        schema.photo_attributes[1] = NULL;
    }
    *ret_schema = schema;
    return 0;
}

/* The first three fields of a GUID are little-endian. The permutation is its own inverse. */
static const uint8_t guid_order[16] = {3, 2, 1, 0, 5, 4, 7, 6, 8, 9, 10, 11, 12, 13, 14, 15};

bool ldap_schema_entry_id(const struct ldap_schema *schema, struct ldap_conn *c,
                          LDAPMessage *entry, struct strbuf *out)
{
    CLEANUP(strbuf_done) struct strbuf raw = {0};
    if (!ldap_conn_value(c, entry, schema->id_attribute, &raw))
        return false;
    if (!schema->is_active_directory) {
        for (size_t i = 0; i < raw.size; i++)
            strbuf_add_byte(out, (char)tolower((uint8_t)raw.data[i]));
        return raw.size == 36 && strspn(raw.data, "0123456789abcdefABCDEF-") == raw.size;
    }
    for (size_t i = 0; raw.size == sizeof(guid_order) && i < sizeof(guid_order); i++)
        strbuf_printf(out, "%s%02x", i >= 4 && i <= 10 && i % 2 == 0 ? "-" : "",
                      (uint8_t)raw.data[guid_order[i]]);
    return raw.size == sizeof(guid_order);
}

/* accountExpires counts 100 ns since 1601. Both 0 and INT64_MAX mean never. */
bool ldap_schema_is_expired(const struct ldap_schema *schema, struct ldap_conn *c,
                            LDAPMessage *entry)
{
    const uint64_t unix_epoch_us = UINT64_C(11644473600) * 1000000;
    CLEANUP(strbuf_done) struct strbuf text = {0};
    if (!schema->expiry_attribute ||
        !ldap_conn_value(c, entry, schema->expiry_attribute, &text))
        return false;
    const long long expiry = strtoll(strbuf_span(&text).ptr, NULL, 10);
    return expiry > 0 && (uint64_t)expiry / 10 <= unix_epoch_us + monoclock_earliest_us();
}

/* pwdLastSet counts as accountExpires does; pwdChangedTime is a GeneralizedTime in UTC. */
uint64_t ldap_schema_password_time(const struct ldap_schema *schema, struct ldap_conn *c,
                                   LDAPMessage *entry)
{
    const long long unix_epoch_ms = 11644473600LL * 1000;
    CLEANUP(strbuf_done) struct strbuf text = {0};
    struct tm date = {0};
    long long ms = 0;
    if (!ldap_conn_value(c, entry, schema->password_attribute, &text) || text.size == 0)
        return 0;
    if (schema->is_active_directory && strcmp(text.data, "0") == 0)
        return LDAP_SCHEMA_PASSWORD_RESET;
    if (schema->is_active_directory)
        ms = strtoll(text.data, NULL, 10) / 10000 - unix_epoch_ms;
    else if (strptime(text.data, "%Y%m%d%H%M%S", &date))
        ms = timegm(&date) * 1000LL;
    return ms > 0 ? (uint64_t)ms : 0;
}

void ldap_schema_id_filter(const struct ldap_schema *schema, const char *id,
                           struct strbuf *filter)
{
    char digits[2 * sizeof(guid_order)];
    size_t count = 0;
    for (const char *c = id; *c && count < sizeof(digits); c++)
        if (isxdigit((uint8_t)*c))
            digits[count++] = *c;
    strbuf_printf(filter, "(%s=", schema->id_attribute);
    if (schema->is_active_directory && count == sizeof(digits))
        for (size_t i = 0; i < sizeof(guid_order); i++)
            strbuf_printf(filter, "\\%.2s", digits + 2 * (size_t)guid_order[i]);
    else
        ldap_conn_escape(filter, span_text(id));
    strbuf_add_byte(filter, ')');
}

const char *ldap_schema_attribute_fault(const char *attribute)
{
    for (const char *c = attribute; *c; c++)
        if (!isalnum((uint8_t)*c) && !strchr("-.;", *c))
            return "must be an attribute name of letters, digits and hyphens";
    return NULL;
}

const char *ldap_schema_mapping_fault(const char *mapping)
{
    if ((ldap_schema_mapped_field(mapping) == LDAP_SCHEMA_FIELD_COUNT &&
         !ldap_schema_maps_photo(mapping)) ||
        !strchr(mapping, '=')[1])
        return "must be FIELD=ATTRIBUTE with one of first_name, middle_name, last_name, "
               "display_name, title, department, manager, telephone_number, mobile_number, "
               "home_number, pager_number, user_principal_name, photo";
    return ldap_schema_attribute_fault(strchr(mapping, '=') + 1);
}
