/* SPDX-License-Identifier: Apache-2.0 */
/* The SIP status codes of XMPP stanza error conditions (RFC 7247, 7.1). Pure. */
#pragma once

/* The status for a condition; 403 for the server's own "blocked", and 500 for unknown ones. */
unsigned sip_error_map_status(const char *condition);
