/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/auth/device_secret.h"

#include <string.h>
#include <strings.h>

#include "proto/auth/scram_verifier.h"

enum { SECRET_PREFIX_SIZE = sizeof(DEVICE_SECRET_PREFIX) - 1, SECRET_GROUP = 5 };

void device_secret_make(const uint8_t random[DEVICE_SECRET_RANDOM_SIZE],
                        char ret_text[DEVICE_SECRET_TEXT_SIZE])
{
    static const char symbols[] = "abcdefghijkmnpqrstuvwxyz23456789"; /* no l, o, 0 or 1 */
    size_t size = SECRET_PREFIX_SIZE;

    memcpy(ret_text, DEVICE_SECRET_PREFIX, sizeof(DEVICE_SECRET_PREFIX));
    for (size_t i = 0; i < DEVICE_SECRET_RANDOM_SIZE; i++) {
        if (i > 0 && i % SECRET_GROUP == 0)
            ret_text[size++] = '-';
        ret_text[size++] = symbols[random[i] % (sizeof(symbols) - 1)];
    }
    ret_text[size] = '\0';
}

bool device_secret_has_prefix(struct span password)
{
    return password.size >= SECRET_PREFIX_SIZE &&
           strncasecmp(password.ptr, DEVICE_SECRET_PREFIX, SECRET_PREFIX_SIZE) == 0;
}

void device_secret_hash(struct span password, uint8_t ret_hash[DEVICE_SECRET_HASH_SIZE])
{
    scram_verifier_hash(SCRAM_VERIFIER_SHA_256, password, ret_hash);
}
