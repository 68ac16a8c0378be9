/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes a compressed SIP body (Content-Encoding; RFC 3261, 20.12). Pure. */
#pragma once

#include "base/util/arena.h"

#define BODY_CODING_ACCEPTED "deflate, gzip, identity"

enum { BODY_CODING_SIZE_MAX = 65535 }; /* bytes of a decoded body */

/* Whether BODY_CODING_ACCEPTED has this value of Content-Encoding, or the value is empty. */
bool body_coding_is_known(struct span encoding);

/* Decodes a body with a known encoding, into the arena if it is compressed. "deflate" may lack
 * the zlib header. Returns 0, ERR_TOO_BIG, or ERR_PROTOCOL for damaged or incomplete data. */
int body_coding_decode(struct span encoding, struct span body, struct arena *arena,
                       struct span *ret_body);
