/* SPDX-License-Identifier: Apache-2.0 */
/* The `dns` family of checks: the SRV records by which clients find the service. It blocks. */
#pragma once

#include "cluster/services/core/check_report.h"

void check_dns_run(struct check_report *c);
