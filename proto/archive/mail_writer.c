/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/archive/mail_writer.h"

#include <stdlib.h>

#include "base/util/base64.h"
#include "base/util/cleanup.h"
#include "base/util/utc_time.h"
#include "base/util/utf8.h"
#include "proto/archive/transcript.h"
#include "proto/auth/address.h"

enum {
    MAIL_WORD_BYTES = 39, /* so that a line with an encoded word has at most 76 characters */
    MAIL_TEXT_MAX = 300,  /* bytes of a name or subject */
    MAIL_LOCAL_MAX = 64,  /* RFC 5321, 4.5.3.1 */
    MAIL_DOMAIN_MAX = 255,
};

static bool mail_is_plain(char c, const char *others)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           (c && strchr(others, c));
}

static bool mail_is_all_plain(struct span text, const char *others)
{
    for (size_t i = 0; i < text.size; i++)
        if (!mail_is_plain(text.ptr[i], others))
            return false;
    return true;
}

/* quote: what encloses text that needs no encoding. */
static void mail_add_words(struct span text, const char *quote, struct strbuf *out)
{
    CLEANUP(strbuf_done) struct strbuf safe = {0};

    transcript_text(text, &safe);
    struct span rest = utf8_cut(strbuf_span(&safe), MAIL_TEXT_MAX);
    if (mail_is_all_plain(rest, " .,-_@+'")) {
        strbuf_printf(out, "%s%.*s%s", quote, SPAN_ARG(rest), quote);
        return;
    }
    while (rest.size > 0) {
        const struct span word = utf8_cut(rest, MAIL_WORD_BYTES);
        rest = span_from(rest, word.size);
        strbuf_add_text(out, "=?utf-8?b?");
        base64_encode(out, word);
        strbuf_add_text(out, rest.size ? "?=\r\n " : "?=");
    }
}

static void mail_add_domain(struct span domain, struct strbuf *out)
{
    CLEANUP(strbuf_done) struct strbuf ascii = {0};

    if (domain.size > 0)
        address_add_ascii_domain(&ascii, domain);
    const bool is_valid = ascii.size > 0 && ascii.size <= MAIL_DOMAIN_MAX &&
                          mail_is_all_plain(strbuf_span(&ascii), ".-");
    strbuf_add_text(out, is_valid ? ascii.data : "unknown.invalid");
}

static void mail_add_address(struct span address, struct strbuf *out)
{
    const size_t at = span_index(address, '@'), start = out->size;
    const struct span local = at < address.size ? span_first(address, at)
                              : address.size    ? SPAN("server")
                                                : SPAN("unknown");

    for (size_t i = 0; i < local.size; i++) {
        const size_t capacity = MAIL_LOCAL_MAX - (out->size - start);
        const bool may_be_dot =
            i > 0 && i + 1 < local.size && local.ptr[i - 1] != '.' && capacity > 3;
        const bool is_plain = mail_is_plain(local.ptr[i], may_be_dot ? "-_+." : "-_+");
        if (capacity < (is_plain ? 1U : 3U))
            break;
        if (is_plain)
            strbuf_add_byte(out, local.ptr[i]);
        else
            strbuf_printf(out, "%%%02X", (unsigned char)local.ptr[i]);
    }
    strbuf_add_byte(out, '@');
    mail_add_domain(at < address.size ? span_from(address, at + 1) : address, out);
}

/* A party without a name shows its IM address, if the mail address differs from that. */
static void mail_add_party(const struct mail_writer_party *party, struct strbuf *out)
{
    CLEANUP(strbuf_done) struct strbuf address = {0};

    mail_add_address(party->address, &address);
    const struct span name = party->name.size || span_is(party->address, address.data)
                                 ? party->name
                                 : party->address;
    if (name.size > 0) {
        mail_add_words(name, "\"", out);
        strbuf_add_text(out, "\r\n ");
    }
    strbuf_printf(out, "<%s>", address.data);
}

static void mail_add_date(uint64_t time_us, int offset_minutes, struct strbuf *out)
{
    const int64_t seconds = (int64_t)(time_us / 1000000) + (int64_t)offset_minutes * 60;
    char text[UTC_TIME_SIZE];

    strbuf_printf(
        out, "Date: %s %c%02d%02d\r\n", utc_time_format_s(seconds, UTC_TIME_RFC5322, text),
        offset_minutes < 0 ? '-' : '+', abs(offset_minutes) / 60, abs(offset_minutes) % 60);
}

void mail_writer_begin(const struct mail_writer_header *header, struct strbuf *out)
{
    static const char *const starts[] = {"From: ", "\r\nTo: ", "\r\nCc: ", ",\r\n "};

    mail_add_date(header->time_us, header->utc_offset_minutes, out);
    for (size_t i = 0; i < header->party_count; i++) {
        strbuf_add_text(out, starts[MIN(i, 3)]);
        mail_add_party(&header->parties[i], out);
    }
    strbuf_add_text(out, "\r\nSubject: ");
    mail_add_words(header->subject, "", out);
    strbuf_printf(out, "\r\nMessage-ID: <%.*s@", SPAN_ARG(header->id));
    mail_add_domain(header->domain, out);
    strbuf_add_text(out, ">\r\nMIME-Version: 1.0\r\n"
                         "Content-Type: text/plain; charset=utf-8\r\n"
                         "Content-Transfer-Encoding: base64\r\n\r\n");
}

void mail_writer_end(struct mail_writer *w, struct strbuf *out)
{
    if (w->rest_size == 0)
        return;
    base64_encode(out, span_of(w->rest, w->rest_size));
    strbuf_add_text(out, "\r\n");
    w->rest_size = 0;
}

void mail_writer_add(struct mail_writer *w, struct span text, struct strbuf *out)
{
    while (text.size > 0) {
        const struct span part = span_first(text, sizeof(w->rest) - w->rest_size);
        memcpy(w->rest + w->rest_size, part.ptr, part.size);
        w->rest_size += part.size;
        text = span_from(text, part.size);
        if (w->rest_size == sizeof(w->rest))
            mail_writer_end(w, out);
    }
}
