/* SPDX-License-Identifier: Apache-2.0 */
/* Writes a ZIP file (PKWARE's APPNOTE 6.3) as a stream: deflated entries with UTF-8 names and
 * data descriptors, and ZIP64 where a number needs it. The caller keeps the central directory,
 * so memory does not grow with the number of entries. Pure. */
#pragma once

#include "base/util/strbuf.h"

struct zip_writer;

/* local_s: the time of all entries, as seconds since 1970 on the local clock. offset: the bytes
 * that precede the first entry. */
struct zip_writer *zip_writer_new(int64_t local_s, uint64_t offset);
void zip_writer_free(struct zip_writer *w); /* accepts NULL */

/* One entry; these append to out. name: shorter than 64 KiB. bytes: less than 4 GiB a call. */
void zip_writer_begin(struct zip_writer *w, struct span name, struct strbuf *out);
void zip_writer_add(struct zip_writer *w, struct span bytes, struct strbuf *out);
/* Also appends the entry's record to the directory. */
void zip_writer_end(struct zip_writer *w, struct strbuf *out, struct strbuf *directory);

/* Appends the end of the file. The caller has written all records of the directory before. */
void zip_writer_finish(const struct zip_writer *w, struct strbuf *out);
