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

OBJECT_KIND_DECLARE(kinds_oauth_client, Admin__OauthClient);
OBJECT_KIND_DECLARE(kinds_oauth_key, Admin__TokenKey);
OBJECT_KIND_DECLARE(kinds_oauth_revocation, Admin__TokenRevocation);

extern const struct object_kind_table kinds_oauth_table;
