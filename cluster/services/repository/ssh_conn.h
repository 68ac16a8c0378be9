/* SPDX-License-Identifier: Apache-2.0 */
/* An SSH connection to a target's server, with a channel to its SFTP subsystem (libssh).
 *
 * No credential is sent before the server's host key has matched a configured fingerprint. A
 * server shows one key for each connection, so the key types are tried in turn. Neither the
 * agent nor OpenSSH's configuration, known hosts or keys are used.
 *
 * Errors are those of target.h, and ERR_TIMEOUT for an established connection that is lost or
 * silent. Threads: any, one at a time. Every call blocks, and polls the target's is_cancelled.
 */
#pragma once

#include "cluster/services/repository/target.h"

struct ssh_conn; /* opaque */

int ssh_conn_open(struct target *t, struct ssh_conn **ret_conn);

/* Accepts NULL. */
void ssh_conn_close(struct ssh_conn *c);

/* Transfer all bytes. silence_ms: the longest wait without progress. */
int ssh_conn_write(struct ssh_conn *c, struct span bytes, uint32_t silence_ms);
int ssh_conn_read(struct ssh_conn *c, void *buffer, size_t size, uint32_t silence_ms);
