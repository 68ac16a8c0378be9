/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/object/kinds_ldap.h"

#include "proto/rpc/object/kinds_directory.h"

enum { LDAP_DN_MAX = 1024, LDAP_ATTRIBUTE_MAX = 64, LDAP_CA_MAX = 32 * 1024 };

#define LDAP_SERVER_TYPES "auto|active-directory|openldap"

static const struct object_field directory_fields[] = {
    {"name", "Your name for it in commands and jobs; it cannot be changed.",
     .flags = OBJECT_CREATE_ONLY, .max = 128, .section = "Connection"},
    {"servers", "ldap:// or ldaps:// URI; up to three, tried in order.",
     .flags = OBJECT_COLUMN | OBJECT_REQUIRED | OBJECT_DESTINATION, .count_max = 3,
     .option = "server"},
    {"plaintext", "Whether ldap:// is used without StartTLS.", .flags = OBJECT_DESTINATION},
    {"ca_certificate", "PEM; empty: the system's trust store.", .flags = OBJECT_FILE,
     .max = LDAP_CA_MAX},
    {"bind_dn", "The manager account, which searches; empty: anonymous.", .max = LDAP_DN_MAX},
    {"bind_password", "The manager account's password.", .flags = OBJECT_SECRET,
     .needed_with = "bind_dn"},
    {"search_base", "Where users are searched.", .flags = OBJECT_REQUIRED | OBJECT_COLUMN,
     .max = LDAP_DN_MAX, .section = "Users"},
    {"filter", "The LDAP filter for users; empty: the preset.", .refers = KINDS_LDAP_FILTER},
    {"server_type", "Selects the presets.", .choices = LDAP_SERVER_TYPES, .fallback = "auto"},
    {"user_id_attribute", "Empty: sAMAccountName or uid.", .max = LDAP_ATTRIBUTE_MAX,
     .section = "Attributes"},
    {"mail_attribute", "Empty: mail; none: not synced.", .max = LDAP_ATTRIBUTE_MAX},
    {"directory_uri_attribute", "Empty: mail; none: not synced.", .max = LDAP_ATTRIBUTE_MAX},
    {"attribute_map", "FIELD=ATTRIBUTE or FIELD=none, for the other fields of a user.",
     .option = "map"},
    {"feature_group_template", "Applied to the users that a sync creates.",
     .flags = OBJECT_COLUMN, .refers = KINDS_DIRECTORY_TEMPLATE, .option = "template",
     .section = "Users"},
    {"sync_interval", "Sync units between scheduled syncs; 0: no repetition.",
     .flags = OBJECT_COLUMN, .max = 10000, .fallback = "1", .section = "Schedule"},
    {"sync_unit", "The unit of the interval.", .flags = OBJECT_COLUMN,
     .choices = "minute|hour|day|week|month", .fallback = "hour"},
    {"first_sync_time", "Start of the schedule, as \"2027-01-31 02:00\" in UTC.", .max = 40},
    {"page_size", "Entries or group members per request.", .min = 1, .max = 1000,
     .fallback = "500", .section = "Advanced"},
    {"ignore_referrals", "Whether a result with referrals counts as complete.", .flags = 0},
    {"follow_renames", "Whether the IM address changes with the user ID or directory URI.",
     .fallback = "true"},
    {"max_disable_percent", "A sync that would disable more users stops for confirmation.",
     .max = 100, .fallback = "10"},
    {"sync_groups", "Whether LDAP groups become teams.", .section = "LDAP groups"},
    {"group_search_base", "Where LDAP groups are searched; empty: the search base.",
     .max = LDAP_DN_MAX},
    {"group_filter", "The filter for LDAP groups; empty: the preset.",
     .refers = KINDS_LDAP_FILTER},
    {"shared_contact_groups",
     "Whether the members of an LDAP group get each other as contacts.", .flags = 0},
    {"enterprise_groups",
     "Whether any user can add an LDAP group to the contact list and see its members' "
     "presence.",
     .flags = 0},
    {"group_presence_max",
     "Members above which a group is not shared, and its presence comes on request; 0: 1,000.",
     .max = 2000},
};

const struct object_kind kinds_ldap_directory = {
    .id = KINDS_LDAP_DIRECTORY,
    .noun = "ldap",
    .has_test = true,
    .title = "LDAP directory",
    OBJECT_MESSAGES(kinds_ldap_directory, LdapDirectory, ldap_directory),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_ADMIN,
    OBJECT_FIELDS(directory_fields),
};

static const struct object_field authentication_fields[] = {
    {"enabled", "Whether synced users are checked by LDAP bind.", .flags = OBJECT_COLUMN},
    {"servers", "ldap:// or ldaps:// URI; up to three. None: each user's own directory.",
     .flags = OBJECT_COLUMN | OBJECT_DESTINATION, .count_max = 3, .option = "server"},
    {"plaintext", "Whether ldap:// is used without StartTLS.", .flags = OBJECT_DESTINATION},
    {"ca_certificate", "PEM; empty: the system's trust store.", .flags = OBJECT_FILE,
     .max = LDAP_CA_MAX},
    {"bind_dn", "The manager account, which searches; empty: anonymous.", .max = LDAP_DN_MAX},
    {"bind_password", "The manager account's password.", .flags = OBJECT_SECRET,
     .needed_with = "bind_dn"},
    {"search_base", "Where users are searched; empty: as in their directory.",
     .max = LDAP_DN_MAX},
};

const struct object_kind kinds_ldap_authentication = {
    .id = KINDS_LDAP_AUTHENTICATION,
    .noun = "ldapauth",
    .has_test = true,
    .title = "LDAP authentication",
    OBJECT_SINGLETON_MESSAGES(kinds_ldap_authentication, LdapAuthentication,
                              ldap_authentication),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_ADMIN,
    OBJECT_FIELDS(authentication_fields),
};

static const struct object_field filter_fields[] = {
    {"filter", "A search filter in parentheses (RFC 4515).",
     .flags = OBJECT_REQUIRED | OBJECT_COLUMN, .max = 2048},
};

const struct object_kind kinds_ldap_filter = {
    .id = KINDS_LDAP_FILTER,
    .noun = "ldapfilter",
    .title = "LDAP filter",
    OBJECT_MESSAGES(kinds_ldap_filter, LdapFilter, ldap_filter),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_ADMIN,
    OBJECT_FIELDS(filter_fields),
};

static const struct object_field system_fields[] = {
    {"sync_enabled", "Whether directories can be synced.", .fallback = "true"},
    {"server_type", "For directories whose own type is auto.", .choices = LDAP_SERVER_TYPES,
     .fallback = "auto"},
    {"user_id_attribute", "For directories that name none.", .max = LDAP_ATTRIBUTE_MAX},
};

const struct object_kind kinds_ldap_system = {
    .id = KINDS_LDAP_SYSTEM,
    .noun = "ldapsystem",
    .title = "LDAP system configuration",
    OBJECT_SINGLETON_MESSAGES(kinds_ldap_system, LdapSystem, ldap_system),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_ADMIN,
    OBJECT_FIELDS(system_fields),
};

const struct object_kind kinds_ldap_sync_state = {
    .id = KINDS_LDAP_SYNC_STATE,
    .title = "LDAP sync state",
    OBJECT_TYPE(kinds_ldap_sync_state, admin__ldap_sync_state),
};

static const struct object_field job_fields[] = {
    {"state", "Finds the jobs that have not ended.", .flags = OBJECT_INDEXED},
    {"lock", "Allows one sync of a directory at a time.", .flags = OBJECT_UNIQUE},
};

const struct object_kind kinds_ldap_job = {
    .id = KINDS_LDAP_JOB,
    .title = "job",
    OBJECT_TYPE(kinds_ldap_job, admin__job),
    OBJECT_FIELDS(job_fields),
};

const struct object_kind kinds_ldap_job_chunk = {
    .id = KINDS_LDAP_JOB_CHUNK,
    .title = "job chunk",
    OBJECT_TYPE(kinds_ldap_job_chunk, admin__job_chunk),
};

static const struct object_kind *const ldap_kinds[] = {
    &kinds_ldap_directory, &kinds_ldap_authentication, &kinds_ldap_filter,
    &kinds_ldap_system,    &kinds_ldap_sync_state,     &kinds_ldap_job,
    &kinds_ldap_job_chunk,
};

const struct object_kind_table kinds_ldap_table = OBJECT_KINDS(ldap_kinds);
