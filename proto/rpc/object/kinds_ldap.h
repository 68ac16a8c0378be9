/* SPDX-License-Identifier: Apache-2.0 */
/* Kinds of configuration objects: LDAP directories, LDAP authentication and jobs. */
#pragma once

#include "presenced/admin/v1/ldap.pb-c.h"
#include "proto/rpc/object/object_kind.h"

enum {
    KINDS_LDAP_DIRECTORY = 60,
    KINDS_LDAP_AUTHENTICATION = 61,
};

extern const struct object_kind kinds_ldap_directory;
extern const struct object_kind kinds_ldap_authentication;

extern const struct object_kind_table kinds_ldap_table;
