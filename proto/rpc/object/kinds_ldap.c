/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/object/kinds_ldap.h"

#include "proto/rpc/object/kinds_directory.h"

static const struct object_field directory_fields[] = {
    {"servers", "ldap:// or ldaps:// URI; up to three.", .flags = OBJECT_COLUMN,
     .format = OBJECT_FORMAT_URI, .count_max = 3, .option = "server"},
    {"bind_dn", "The account that searches.", .max = 512},
    {"bind_password", "Its password.", .flags = OBJECT_SECRET},
    {"search_base", "Where users are searched.", .flags = OBJECT_REQUIRED},
    {"feature_group_template", "Applied to the users that a sync creates.",
     .refers = KINDS_DIRECTORY_TEMPLATE, .option = "template"},
};

const struct object_kind kinds_ldap_directory = {
    .id = KINDS_LDAP_DIRECTORY,
    .noun = "ldap",
    .title = "LDAP directory",
    OBJECT_MESSAGES(LdapDirectory, ldap_directory),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_ADMIN,
    OBJECT_FIELDS(directory_fields),
};

static const struct object_field authentication_fields[] = {
    {"enabled", "Whether synced users are checked by LDAP bind.", .flags = OBJECT_COLUMN},
    {"servers", "ldap:// or ldaps:// URI; up to three.", .flags = OBJECT_COLUMN,
     .format = OBJECT_FORMAT_URI, .count_max = 3, .option = "server"},
};

const struct object_kind kinds_ldap_authentication = {
    .id = KINDS_LDAP_AUTHENTICATION,
    .noun = "ldapauth",
    .title = "LDAP authentication",
    OBJECT_SINGLETON_MESSAGES(LdapAuthentication, ldap_authentication),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_ADMIN,
    OBJECT_FIELDS(authentication_fields),
};

static const struct object_kind *const ldap_kinds[] = {
    &kinds_ldap_directory,
    &kinds_ldap_authentication,
};

const struct object_kind_table kinds_ldap_table = OBJECT_KINDS(ldap_kinds);
