/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/epas/epas_routes.h"

static const struct httpd_route epas_routes[] = {
    {0},
};

const struct web_service epas_routes_service = {
    .name = "epas", .routes = epas_routes, .is_central_only = true};
