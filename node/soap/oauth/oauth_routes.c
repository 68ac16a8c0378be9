/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/oauth/oauth_routes.h"

static const struct httpd_route oauth_routes[] = {
    {0},
};

const struct web_service oauth_routes_service = {
    .name = "oauth", .routes = oauth_routes, .is_central_only = false};
