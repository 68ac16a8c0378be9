/* SPDX-License-Identifier: Apache-2.0 */
/* The routes of the Presence Web Service. Their context is an open struct pws_service. */
#pragma once

#include "cluster/services/http/httpd.h"

extern const struct httpd_route pws_routes[];
