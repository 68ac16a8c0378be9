/* SPDX-License-Identifier: Apache-2.0 */
/* Writes a mail (RFC 5322) with a UTF-8 text in Base64 (RFC 2045), as a stream. The output is
 * ASCII: names and subjects become encoded words (RFC 2047), and an IM address that is no mail
 * address is percent-encoded. Pure; functions append to out. */
#pragma once

#include "base/util/strbuf.h"

struct mail_writer_party {
    struct span address; /* a prepared bare JID; empty: unknown */
    struct span name;    /* may be empty */
};

struct mail_writer_header {
    /* The first is From, the second To, and the rest Cc. At least one. */
    const struct mail_writer_party *parties;
    size_t party_count;
    struct span subject;
    struct span id;     /* of the Message-ID: letters, digits and dots */
    struct span domain; /* likewise; prepared */
    uint64_t time_us;
    int utc_offset_minutes;
};

/* Zeroed at the start of a mail. */
struct mail_writer {
    char rest[57]; /* the bytes of an incomplete line */
    size_t rest_size;
};

void mail_writer_begin(const struct mail_writer_header *header, struct strbuf *out);
/* The text's lines end in CR LF. */
void mail_writer_add(struct mail_writer *w, struct span text, struct strbuf *out);
void mail_writer_end(struct mail_writer *w, struct strbuf *out);
