/* SPDX-License-Identifier: Apache-2.0 */
/* The `dns` family of checks: the SRV records by which clients find the service. It blocks. */
#pragma once

#include "admin/system/admin_check.h"

void check_dns_run(struct admin_check *c);
