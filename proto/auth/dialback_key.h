/* SPDX-License-Identifier: Apache-2.0 */
/* Server dialback keys (XEP-0220), generated as XEP-0185 recommends. Pure. */
#pragma once

#include "base/util/span.h"

enum { DIALBACK_KEY_SIZE = 64 }; /* hexadecimal digits, without a NUL */

struct dialback_key_input {
    struct span secret;
    struct span receiving, originating; /* domains */
    struct span stream_id;
};

/* Returns the digits. */
struct span dialback_key_make(const struct dialback_key_input *input,
                              char ret_key[DIALBACK_KEY_SIZE]);

/* Compares in constant time. */
bool dialback_key_matches(const struct dialback_key_input *input, struct span key);
