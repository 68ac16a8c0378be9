/* SPDX-License-Identifier: Apache-2.0 */
/* Upload slots (XEP-0363): URLs that let their holder upload one file.
 *
 *   /upload/ID/NAME                        download URL
 *   /upload/ID/NAME?until=TIME&key=KEY     upload URL, valid until TIME
 *
 * The key authenticates id, time, size and type, so slots need no stored state and every node
 * with the secret accepts them. The name is only for display: the id alone identifies the file.
 * Pure. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"

#define UPLOAD_SLOT_PATH "/upload/"

enum {
    UPLOAD_SLOT_ID_SIZE = 32, /* hexadecimal digits: 128 random bits */
    UPLOAD_SLOT_NAME_MAX = 255,
    UPLOAD_SLOT_KEY_SIZE = 32,
};

struct upload_slot {
    struct span id;   /* UPLOAD_SLOT_ID_SIZE digits, lower case */
    uint64_t until_s; /* since 1970 */
    uint64_t size;    /* bytes of the file */
    struct span type; /* as requested; empty: any. Parameters are ignored */
};

/* Derives the slot key from a secret that also has other uses. */
void upload_slot_key(struct span secret, uint8_t ret_key[UPLOAD_SLOT_KEY_SIZE]);

/* Appends the path: id and name. A name that is too long loses its beginning. */
void upload_slot_path(struct span id, struct span name, struct strbuf *out);

/* Appends the query that authorizes the upload. */
void upload_slot_query(const struct upload_slot *slot, const uint8_t key[UPLOAD_SLOT_KEY_SIZE],
                       struct strbuf *out);

/* Extracts the id from a path. Returns 0 or ERR_NOT_FOUND. */
int upload_slot_parse(struct span path, struct span *ret_id);

/* Whether the query is valid for this id, size and type and has not expired. Sets until_s from
 * it. */
bool upload_slot_allows(struct span query, struct upload_slot *slot, uint64_t now_s,
                        const uint8_t key[UPLOAD_SLOT_KEY_SIZE]);
