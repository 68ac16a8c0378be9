/* SPDX-License-Identifier: Apache-2.0 */
/* Renders recorded messages for people, in mails and on terminals. Users' text cannot pose as
 * another message, move the cursor or name another folder. Pure; functions append to out. */
#pragma once

#include "base/util/strbuf.h"
#include "presenced/admin/v1/compliance.pb-c.h"

enum { TRANSCRIPT_NAME_MAX = 100 }; /* bytes */

/* Text on one line. Control characters, line separators, the characters that override the
 * direction of text, and invalid UTF-8 become U+FFFD. */
void transcript_text(struct span text, struct strbuf *out);

/* One part of a path that is valid on Linux and Windows. A long name keeps its extension. */
void transcript_file_name(struct span name, struct strbuf *out);

/* RFC 3339 in UTC, with microseconds. */
void transcript_time(uint64_t time_us, struct strbuf *out);

/* A heading with the time and the parties, then the content in indented lines. */
void transcript_message(const Admin__RecordedMessage *m, const char *time, const char *line_end,
                        struct strbuf *out);
