/* SPDX-License-Identifier: Apache-2.0 */
/* The text of a device password: a fixed prefix and 100 random bits, in groups of lower-case
 * letters and digits that are easy to type on a phone.
 *
 * The prefix tells a device password from any other, also after its revocation. So none is ever
 * sent to an LDAP server. The bits cannot be guessed, so one round of SHA-256 protects it.
 *
 * Pure; the caller supplies the random bytes. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

#define DEVICE_SECRET_PREFIX "dvpw-"

enum {
    DEVICE_SECRET_RANDOM_SIZE = 20,
    DEVICE_SECRET_TEXT_SIZE = 29, /* with the NUL */
    DEVICE_SECRET_HASH_SIZE = 32,
};

void device_secret_make(const uint8_t random[DEVICE_SECRET_RANDOM_SIZE],
                        char ret_text[DEVICE_SECRET_TEXT_SIZE]);

/* Whether a password is meant as a device password. Phones capitalize the first letter, so the
 * case of the prefix is ignored here. */
bool device_secret_has_prefix(struct span password);

void device_secret_hash(struct span password, uint8_t ret_hash[DEVICE_SECRET_HASH_SIZE]);
