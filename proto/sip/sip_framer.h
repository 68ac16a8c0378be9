/* SPDX-License-Identifier: Apache-2.0 */
/* Splits a TCP or TLS stream into SIP messages (RFC 3261, 18.3) and pings (RFC 5626, 4.4.1).
 *
 * The result does not depend on how the bytes are split. Whole messages are not copied, and an
 * idle framer holds no memory. Initialize to zero. Pure. */
#pragma once

#include "base/util/strbuf.h"

enum sip_framer_event {
    SIP_FRAMER_MORE,    /* the input is used up */
    SIP_FRAMER_MESSAGE, /* the frame is one message */
    SIP_FRAMER_PING,    /* CRLF CRLF, to be answered with CRLF */
    /* Fatal errors. The frame is the header section, as far as it was read. */
    SIP_FRAMER_BAD_LENGTH, /* Content-Length is missing, repeated or not a number */
    SIP_FRAMER_TOO_BIG,
};

struct sip_framer {
    struct strbuf pending;
    size_t message_size;  /* once the header section is complete, else 0 */
    unsigned blank_count; /* LFs since the last message or ping */
    bool is_delivered;    /* `pending` holds the frame returned last */
};

/* Consumes *input up to the next event. Call it until it returns SIP_FRAMER_MORE or an error.
 * The frame is valid until the next call, and no longer than the input. */
enum sip_framer_event sip_framer_feed(struct sip_framer *framer, struct span *input,
                                      struct span *ret_frame);

/* Whether part of a message has arrived. */
bool sip_framer_is_inside(const struct sip_framer *framer);

void sip_framer_done(struct sip_framer *framer);
