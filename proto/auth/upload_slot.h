/* SPDX-License-Identifier: Apache-2.0 */
/* Upload slots (XEP-0363): URLs that let their holder upload one file.
 *
 *   /upload/ID/NAME                        download URL
 *   /upload/ID/NAME?until=TIME&key=KEY     upload URL, valid until TIME
 *   /upload/ID/NAME?until=TIME&user=ADDRESS&key=KEY    download URL of a private file
 *
 * The key authenticates id, time, size and type, so slots need no stored state and every node
 * with the secret accepts them. The name is only for display: the id alone identifies the file.
 * Pure. */
#pragma once

#include <stdint.h>

#include "base/util/arena.h"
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

/* Appends the query that lets a user download a private file. account: the user's ID. */
void upload_slot_ticket(struct span id, struct span user, const char *account, uint64_t until_s,
                        const uint8_t key[UPLOAD_SLOT_KEY_SIZE], struct strbuf *out);

/* Whether the query is such a ticket for these values, and has not expired. */
bool upload_slot_is_ticket(struct span query, struct span id, struct span user,
                           const char *account, uint64_t now_s,
                           const uint8_t key[UPLOAD_SLOT_KEY_SIZE]);

/* The decoded name in a path that upload_slot_parse() accepts. Borrows from the arena. */
struct span upload_slot_name(struct span path, struct arena *arena);

/* The first of the extensions, such as "exe .tar.gz", that ends the name; or SPAN_NONE. ASCII
 * case does not count, nor do the dots and blanks that Windows drops from the end of a name. */
struct span upload_slot_extension(struct span name, struct span extensions);
