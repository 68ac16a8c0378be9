/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/object/kinds_oauth.h"

static const struct object_field client_fields[] = {
    {"redirect_uris", "Where authorization codes may be sent; any port matches on loopback.",
     .flags = OBJECT_REQUIRED | OBJECT_COLUMN, .format = OBJECT_FORMAT_URI, .max = 1024,
     .option = "redirect-uri"},
    {"confidential", "Whether the client has a secret.",
     .flags = OBJECT_READ_ONLY | OBJECT_COLUMN},
    {"description", "The application's name on the login form.", .flags = OBJECT_COLUMN},
    {"rotate_refresh_tokens",
     "Whether a refresh token works only once. Using it again revokes the grant.", .flags = 0},
    {"implicit_grant",
     "Whether it may get an access token in the redirect (response_type=token), as Cisco's "
     "clients do.",
     .flags = 0},
    {"scopes", "The only interfaces that its tokens open; by default they open all.",
     .choices = "xmpp|soap|uds", .count_max = 3, .option = "scope"},
    {"secret", "The client secret. A client without one is public and must use PKCE.",
     .flags = OBJECT_PASSWORD, .needed_with = "confidential"},
    {"verifier", "The hashed secret.", .flags = OBJECT_SECRET | OBJECT_READ_ONLY},
};

const struct object_kind kinds_oauth_client = {
    .id = KINDS_OAUTH_CLIENT,
    .noun = "oauthclient",
    .title = "OAuth client",
    OBJECT_MESSAGES(kinds_oauth_client, OauthClient, oauth_client),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_ADMIN,
    OBJECT_FIELDS(client_fields),
};

const struct object_kind kinds_oauth_key = {
    .id = KINDS_OAUTH_KEY,
    .title = "token key",
    OBJECT_TYPE(kinds_oauth_key, admin__token_key),
};

const struct object_kind kinds_oauth_revocation = {
    .id = KINDS_OAUTH_REVOCATION,
    .title = "token revocation",
    OBJECT_TYPE(kinds_oauth_revocation, admin__token_revocation),
};

static const struct object_kind *const oauth_kinds[] = {
    &kinds_oauth_client,
    &kinds_oauth_key,
    &kinds_oauth_revocation,
};

const struct object_kind_table kinds_oauth_table = OBJECT_KINDS(oauth_kinds);
