/* SPDX-License-Identifier: Apache-2.0 */
/* The `certs` family of checks: the certificates that clients see. It reads files. */
#pragma once

#include "cluster/services/core/check_report.h"

void check_certs_run(struct check_report *c);
