/* SPDX-License-Identifier: Apache-2.0 */
/* Kinds of configuration objects: LDAP directories, LDAP authentication and jobs. */
#pragma once

#include "presenced/admin/v1/job.pb-c.h"
#include "presenced/admin/v1/ldap.pb-c.h"
#include "proto/rpc/object/object_kind.h"

enum {
    KINDS_LDAP_DIRECTORY = 60,
    KINDS_LDAP_AUTHENTICATION = 61,
    KINDS_LDAP_FILTER = 62,
    KINDS_LDAP_SYSTEM = 63,
    KINDS_LDAP_SYNC_STATE = 64,
    KINDS_LDAP_JOB = 70,
    KINDS_LDAP_JOB_CHUNK = 71,
};

OBJECT_KIND_DECLARE(kinds_ldap_directory, Admin__LdapDirectory);
OBJECT_KIND_DECLARE(kinds_ldap_authentication, Admin__LdapAuthentication);
OBJECT_KIND_DECLARE(kinds_ldap_filter, Admin__LdapFilter);
OBJECT_KIND_DECLARE(kinds_ldap_system, Admin__LdapSystem);
OBJECT_KIND_DECLARE(kinds_ldap_sync_state, Admin__LdapSyncState);
OBJECT_KIND_DECLARE(kinds_ldap_job, Admin__Job);
OBJECT_KIND_DECLARE(kinds_ldap_job_chunk, Admin__JobChunk);

extern const struct object_kind_table kinds_ldap_table;
