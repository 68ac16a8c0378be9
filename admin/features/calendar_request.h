/* SPDX-License-Identifier: Apache-2.0 */
/* The next request of a poll, with the calendar server's credentials and the outbound proxy. */
#pragma once

#include "cluster/services/http/http_client.h"

struct freebusy;
struct statedb_view;

/* It lives as long as the poll. The caller sets timeout_ms. */
struct http_client_request calendar_request_of(struct freebusy *poll,
                                               const struct statedb_view *view);
