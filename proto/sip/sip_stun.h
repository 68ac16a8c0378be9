/* SPDX-License-Identifier: Apache-2.0 */
/* STUN keepalives on the UDP port of SIP (RFC 5626, 8; RFC 5389). Pure. */
#pragma once

#include <sys/socket.h>

#include "base/util/strbuf.h"

/* If the datagram is a Binding request, appends the success response, which has the source as
 * XOR-MAPPED-ADDRESS, and returns true. The request's attributes are ignored. */
bool sip_stun_answer(struct span datagram, const struct sockaddr_storage *source,
                     struct strbuf *out);
