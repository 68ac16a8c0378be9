/* SPDX-License-Identifier: Apache-2.0 */
/* The `ldap` family of `presencectl check`: probes every server of every directory and of LDAP
 * authentication, and checks the result of the last sync. It blocks, on the check thread. */
#pragma once

#include "cluster/services/core/check_report.h"

void ldap_check_run(struct check_report *c);
