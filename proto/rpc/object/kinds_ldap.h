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

extern const struct object_kind kinds_ldap_directory;
extern const struct object_kind kinds_ldap_authentication;
extern const struct object_kind kinds_ldap_filter;
extern const struct object_kind kinds_ldap_system;
extern const struct object_kind kinds_ldap_sync_state;
extern const struct object_kind kinds_ldap_job;
extern const struct object_kind kinds_ldap_job_chunk;

extern const struct object_kind_table kinds_ldap_table;
