/* SPDX-License-Identifier: Apache-2.0 */
/* Which LDAP entries are users and groups, and which attribute fills which field of a user: the
 * presets for Active Directory and OpenLDAP, overridden by a directory's settings. */
#pragma once

#include "cluster/services/ldap/ldap_conn.h"
#include "cluster/services/ldap/ldap_source.h"

/* Positions in the attribute map. */
enum {
    LDAP_SCHEMA_USER_ID,
    LDAP_SCHEMA_MAIL,
    LDAP_SCHEMA_DIRECTORY_URI,
    LDAP_SCHEMA_UPN, /* this and those above are names of the user */
    LDAP_SCHEMA_LAST_NAME,
    LDAP_SCHEMA_MANAGER,
    LDAP_SCHEMA_DISPLAY_NAME,
    LDAP_SCHEMA_FIRST_NAME,
    LDAP_SCHEMA_FIRST_NUMBER = 11, /* telephone numbers are last */
    LDAP_SCHEMA_FIELD_COUNT = 15,
};

struct ldap_schema {
    bool is_active_directory;
    const char *id_attribute;
    const char *password_attribute; /* when the password was changed */
    const char *expiry_attribute;   /* NULL: accounts do not expire */
    const char *user_filter, *group_filter;
    const char *attributes[LDAP_SCHEMA_FIELD_COUNT]; /* NULL: the field is not synced */
    const char *photo_attributes[3]; /* in order of preference; ends with NULL */
};

/* The name in EndUser of the field at a position. */
const char *ldap_schema_field(size_t position);

/* Reads the root DSE if the server type is "auto". The schema borrows from the source.
 * Returns 0 or an error of ldap_conn_search(). */
int ldap_schema_resolve(struct ldap_conn *c, const struct ldap_source *source,
                        struct ldap_schema *ret_schema);

/* Appends an entry's objectGUID or entryUUID as a lower-case UUID; false if it has none. */
bool ldap_schema_entry_id(const struct ldap_schema *schema, struct ldap_conn *c,
                          LDAPMessage *entry, struct strbuf *out);

/* Whether an entry's account has expired. The search must have requested expiry_attribute. */
bool ldap_schema_is_expired(const struct ldap_schema *schema, struct ldap_conn *c,
                            LDAPMessage *entry);

/* When the entry's password was last changed, in milliseconds since 1970; 0: unknown. The
 * search must have requested password_attribute. RESET: the user must change it at the next
 * logon. */
#define LDAP_SCHEMA_PASSWORD_RESET UINT64_MAX
uint64_t ldap_schema_password_time(const struct ldap_schema *schema, struct ldap_conn *c,
                                   LDAPMessage *entry);

/* Appends the filter for the entry with an ID of ldap_schema_entry_id(). */
void ldap_schema_id_filter(const struct ldap_schema *schema, const char *id,
                           struct strbuf *filter);

/* Checks of a directory's settings; any thread. Each returns NULL or an error text. */
const char *ldap_schema_attribute_fault(const char *attribute);
const char *ldap_schema_mapping_fault(const char *mapping);
