/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a secret, a code or a new password. A secret that is accepted can be printed and
 * read again. */
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "proto/auth/common_password.h"
#include "proto/auth/totp.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    uint8_t secret[TOTP_SECRET_SIZE], again[TOTP_SECRET_SIZE];
    (void)common_password_matches(span_of(data, size));
    (void)totp_check(SPAN("12345678901234567890"), span_of(data, size), 59);
    if (!totp_secret_parse(span_of(data, size), secret))
        return 0;
    totp_secret_format(span_of(secret, sizeof(secret)), &text);
    if (!totp_secret_parse(strbuf_span(&text), again) ||
        memcmp(secret, again, sizeof(secret)) != 0)
        abort();
    return 0;
}
