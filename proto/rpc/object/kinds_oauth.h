/* SPDX-License-Identifier: Apache-2.0 */
/* Kinds of configuration objects: OAuth clients, token keys and revocations. */
#pragma once

#include "presenced/admin/v1/oauth.pb-c.h"
#include "proto/rpc/object/object_kind.h"

enum {
    KINDS_OAUTH_CLIENT = 40,
    KINDS_OAUTH_KEY = 41,
    KINDS_OAUTH_REVOCATION = 42,
};

extern const struct object_kind kinds_oauth_client;
extern const struct object_kind kinds_oauth_key;
extern const struct object_kind kinds_oauth_revocation;

extern const struct object_kind_table kinds_oauth_table;
