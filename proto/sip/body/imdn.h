/* SPDX-License-Identifier: Apache-2.0 */
/* Disposition notifications (RFC 5438), and their IDs on the XMPP side.
 *
 * The mapping keeps no state, so any node can handle a notification: the Message-ID of an XMPP
 * message contains its id, and the id of a SIP message contains its request. Pure. */
#pragma once

#include "base/util/strbuf.h"
#include "proto/sip/body/body_xml.h"

#define IMDN_TYPE "message/imdn+xml"

enum { IMDN_ID_MAX = 200 }; /* bytes of an XMPP id; a longer one gets no notification */

/* Bits in a request. */
enum imdn_status { IMDN_OTHER = 0, IMDN_DELIVERED = 1, IMDN_DISPLAYED = 2, IMDN_FAILED = 4 };

struct imdn {
    struct span message_id, datetime;
    unsigned status; /* enum imdn_status */
};

/* Returns NULL, or a sentence that says what is wrong. */
const char *imdn_parse(struct span body, struct arena *arena, struct imdn *ret_notification);
void imdn_render(struct strbuf *out, const struct imdn *notification);

/* The bits for a Disposition-Notification field. */
unsigned imdn_read_wanted(struct span field);

/* A SIP message's request as an XMPP id, and back. False if there is no valid request. */
bool imdn_request_to_id(const struct imdn *request, struct strbuf *out);
bool imdn_request_from_id(struct span id, struct imdn *ret_request);

/* An XMPP id as a Message-ID, which salt makes unique, and back; SPAN_NONE if it is not one. */
void imdn_id_encode(struct span id, uint64_t salt, struct strbuf *out);
struct span imdn_id_decode(struct span message_id, struct arena *arena);
