/* SPDX-License-Identifier: Apache-2.0 */
/* The forecasts for users and their second factors. */
#pragma once

#include "admin/effects/forecast.h"

extern const struct forecast_rule forecast_user_rules[];

/* How many working device passwords a user has; with is_sip, for softphones. */
size_t forecast_user_devices(const struct forecast *f, const char *user, bool is_sip);

/* How many guests with access a user sponsors. Appends the first names, unless that is NULL. */
size_t forecast_user_guests(const struct forecast *f, const char *user, struct strbuf *names);
