/* SPDX-License-Identifier: Apache-2.0 */
/* Mapping between SIP status codes and XMPP stanza error conditions (RFC 7247, 7). Pure. */
#pragma once

/* The condition for a final status of 300 or more; static. */
const char *sip_error_map_condition(unsigned status);

/* The status for a condition; 403 for the server's own "blocked", and 500 for unknown ones. */
unsigned sip_error_map_status(const char *condition);
