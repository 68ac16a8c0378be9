/* SPDX-License-Identifier: Apache-2.0 */
/* The `ldap` family of `presencectl check`: every server of every directory and of LDAP
 * authentication is probed, and the last sync is judged. It blocks, on the thread for checks.
 */
#pragma once

#include "cluster/services/core/check_report.h"

void ldapcheck_run(struct check_report *c);
