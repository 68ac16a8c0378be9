/* SPDX-License-Identifier: Apache-2.0 */
/* A target (target.h) on an SFTP server. All calls share one connection (ssh_conn.h).
 *
 * A call consists of steps that are safe to repeat; a file moves in windows of pipelined
 * requests. If the connection is lost or silent, the step is repeated once on a new one. */
#pragma once

#include "cluster/services/repository/target.h"

/* Sets t->ops and t->state. The first call connects. */
int target_sftp_open(struct target *t);

/* Whether the text has the form of a fingerprint. Pure. */
bool target_sftp_is_fingerprint(const char *text);
