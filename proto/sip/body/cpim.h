/* SPDX-License-Identifier: Apache-2.0 */
/* The message/cpim wrapper (RFC 3862), with the header fields of IMDN (RFC 5438, 6). Its From
 * and To are not read: the request names the sender and the recipient. Pure. */
#pragma once

#include "base/util/strbuf.h"

#define CPIM_TYPE "message/cpim"

enum { CPIM_HEADERS_MAX = 64 }; /* in both header sections together */

/* An absent field is empty. After parsing, the spans point into the body. */
struct cpim {
    struct span from, to; /* URIs; only written */
    struct span datetime, subject;
    struct span message_id, notifications; /* Message-ID, Disposition-Notification */
    struct span content_type;              /* with its parameters */
    struct span content;
};

/* Returns NULL, or a sentence that says what is wrong. */
const char *cpim_parse(struct span body, struct cpim *ret_message);

void cpim_render(struct strbuf *out, const struct cpim *message);
