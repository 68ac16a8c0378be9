/* SPDX-License-Identifier: Apache-2.0 */
/* The check family "auth": accounts that the offered SASL mechanisms would lock out, and OAuth
 * without a client. It reads every user, so it runs on the pool. */
#pragma once

#include "cluster/services/core/check_report.h"

void oauth_check_run(struct check_report *c);
