/* SPDX-License-Identifier: Apache-2.0 */
/* Time-based one-time passwords (RFC 6238) with the parameters that all authenticator apps
 * support: HMAC-SHA-1, six digits and steps of 30 s. The recovery codes are derived from the
 * secret, so only their use needs to be stored.
 *
 * Pure. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"

enum {
    TOTP_SECRET_SIZE = 20, /* bytes; RFC 4226, 4 */
    TOTP_STEP_S = 30,
    TOTP_RECOVERY_COUNT = 10,
    TOTP_INPUT_MAX = 64, /* bytes of a typed code or secret */
};

struct totp_match {
    enum { TOTP_WRONG, TOTP_CODE, TOTP_RECOVERY } kind;
    uint64_t number; /* the code's time step, or the recovery code's position from 0 */
};

/* Checks what a user has typed. It accepts the codes of the previous, the current and the next
 * step, and the recovery codes. It ignores blanks, hyphens and case. The caller must refuse a
 * code that was used before (RFC 6238, 5.2). */
struct totp_match totp_check(struct span secret, struct span typed, uint64_t now_s);

/* Appends the nth recovery code, in the form ABCD-EFGH-IJKL-MNOP. */
void totp_recovery_code(struct span secret, unsigned n, struct strbuf *out);

/* Appends the secret in base32 (RFC 4648, 6), as apps take it. */
void totp_secret_format(struct span secret, struct strbuf *out);

/* The reverse, for a secret of TOTP_SECRET_SIZE bytes. It ignores blanks, hyphens and case. */
bool totp_secret_parse(struct span text, uint8_t ret_secret[TOTP_SECRET_SIZE]);
