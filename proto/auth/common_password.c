/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/auth/common_password.h"

#include <zxcvbn.h>

#include "base/util/cleanup.h"
#include "base/util/strbuf.h"

enum {
    COMMON_PASSWORD_BITS = 20,
    COMMON_PASSWORD_SIZE_MAX = 64, /* that is judged: the time grows faster than the size */
};

bool common_password_matches(struct span password)
{
    CLEANUP(strbuf_wipe) struct strbuf text = {0};

    strbuf_add(&text, span_first(password, COMMON_PASSWORD_SIZE_MAX));
    return text.size == 0 || ZxcvbnMatch(text.data, NULL, NULL) < (double)COMMON_PASSWORD_BITS;
}
