/* SPDX-License-Identifier: Apache-2.0 */
/* Kinds of configuration objects: OAuth clients, token keys and grants. */
#pragma once

#include "presenced/admin/v1/oauth.pb-c.h"
#include "proto/rpc/object/object_kind.h"

enum {
    KINDS_OAUTH_CLIENT = 40,
};

extern const struct object_kind kinds_oauth_client;

extern const struct object_kind_table kinds_oauth_table;
