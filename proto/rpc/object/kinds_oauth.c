/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/object/kinds_oauth.h"

static const struct object_field client_fields[] = {
    {"redirect_uris", "Where authorization codes may be sent.",
     .flags = OBJECT_REQUIRED | OBJECT_COLUMN, .format = OBJECT_FORMAT_URI,
     .option = "redirect-uri"},
    {"description", "Free text.", .flags = OBJECT_COLUMN},
};

const struct object_kind kinds_oauth_client = {
    .id = KINDS_OAUTH_CLIENT,
    .noun = "oauthclient",
    .title = "OAuth client",
    OBJECT_MESSAGES(OauthClient, oauth_client),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_ADMIN,
    OBJECT_FIELDS(client_fields),
};

static const struct object_kind *const oauth_kinds[] = {
    &kinds_oauth_client,
};

const struct object_kind_table kinds_oauth_table = OBJECT_KINDS(oauth_kinds);
