/* SPDX-License-Identifier: Apache-2.0 */
/* The name that a guest chooses. It is always shown with GUEST_NAME_MARK, so it must not be
 * able to hide or displace that mark. It is never compared with the directory, because a
 * refusal would show who works here. Pure; any thread. */
#pragma once

#include "base/util/arena.h"
#include "base/util/span.h"

#define GUEST_NAME_MARK " (guest)"

enum {
    GUEST_NAME_CHARACTERS_MAX = 40,
    GUEST_NAME_TYPED_MAX = 1024, /* bytes */
};

/* Normalizes a name (NFKC), trims it, and turns each run of spaces into one. It may have
 * letters, digits, their accents, spaces and - . , ' & _ /, and needs a letter or digit.
 * Returns 0; ERR_TOO_BIG; or ERR_INVALID. */
int guest_name_prepare(struct span typed, struct arena *arena, char **ret_name);
