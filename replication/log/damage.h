/* SPDX-License-Identifier: Apache-2.0 */
/* The record of the damage that was found in one open database (rocks.h).
 *
 * The first damaged file is also named in the file DAMAGED of the database's directory, so that
 * the next start verifies it again. The record ends with the database, when that is replaced.
 *
 * Threads: any. */
#pragma once

#include "base/util/span.h"

enum { DAMAGE_NAME_SIZE = 32 };

struct damage;

struct damage *damage_new(const char *directory);
void damage_free(struct damage *d); /* NULL is fine */

/* Records RocksDB's error text, and logs it once for each file. */
void damage_note(struct damage *d, const char *text);

/* Whether there is damage. ret_file may be NULL; it gets the name of the first damaged file,
 * or "" if RocksDB named none. */
bool damage_is_found(struct damage *d, char ret_file[DAMAGE_NAME_SIZE]);

/* Takes the file name that an earlier process has left. False if there is none. */
bool damage_take_earlier(const struct damage *d, char ret_file[DAMAGE_NAME_SIZE]);

/* Whether RocksDB's error text reports damage: a failed checksum or an unreadable sector. */
bool damage_is_reported(const char *text);

/* The last name of a table file or MANIFEST in the text; empty if there is none. Borrowed. */
struct span damage_file_in(const char *text);
