/* SPDX-License-Identifier: Apache-2.0 */
/* Audit records as syslog messages (RFC 5424), and their delivery over TLS (RFC 5425).
 *
 * Syslog has no acknowledgements. So each batch gets a connection of its own, and counts as
 * delivered only when the server has closed that in order, after the client's close_notify. A
 * server that ends with unread data resets the connection instead.
 *
 * The client pauses before its close_notify. A server that closes during the pause has
 * confirmed nothing. Without the pause, rsyslog 8.2302 drops some batches and still closes in
 * order.
 *
 * Threads: any. */
#pragma once

#include <openssl/ssl.h>

#include "base/util/strbuf.h"
#include "presenced/admin/v1/access.pb-c.h"

/* Appends one frame. Its message is the record as JSON, in ASCII. */
void syslog_client_frame(const Admin__AuditRecord *record, unsigned facility,
                         struct strbuf *out);

/* A TLS client that verifies the server's chain and name. The caller frees it. NULL and why if
 * a certificate or the key is unusable. */
SSL *syslog_client_new(const Admin__AuditSyslog *config, struct strbuf *why);

/* Sends frames over a connected socket. It blocks without a deadline: shutdown() from another
 * thread ends it, and the result is then meaningless. */
bool syslog_client_send(SSL *ssl, int fd, struct span frames, struct strbuf *why);
