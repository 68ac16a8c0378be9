/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/archive/transcript.h"

#include <strings.h>

#include "base/util/cleanup.h"
#include "base/util/utc_time.h"
#include "base/util/utf8.h"
#include "base/util/utf8_control.h"

enum { TRANSCRIPT_EXTENSION_MAX = 12 };

static void transcript_replace(struct span text, const char *also, const char *by,
                               struct strbuf *out)
{
    while (text.size > 0) {
        uint32_t c = 0;
        const size_t size = utf8_char_size(text, &c);
        if (size > 0 && !utf8_control_is_unsafe(c) && !(size == 1 && strchr(also, (int)c)))
            strbuf_add(out, span_first(text, size));
        else
            strbuf_add_text(out, c == '\t' ? " " : by);
        text = span_from(text, size ? size : 1);
    }
}

void transcript_text(struct span text, struct strbuf *out)
{
    transcript_replace(text, "", "\xef\xbf\xbd", out);
}

/* Windows opens a device for these names, whatever their extension. */
static bool transcript_is_device(const char *name)
{
    static const char *const devices[] = {"con", "prn", "aux", "nul", "com", "lpt"};
    const size_t size = strcspn(name, ".");

    for (size_t i = 0; i < COUNT_OF(devices); i++)
        if (size == (i < 4 ? 3 : 4) && strncasecmp(name, devices[i], 3) == 0)
            return i < 4 || (name[3] >= '0' && name[3] <= '9');
    return false;
}

void transcript_file_name(struct span name, struct strbuf *out)
{
    CLEANUP(strbuf_done) struct strbuf safe = {0};

    transcript_replace(name.size ? name : SPAN("_"), "/\\:*?\"<>|", "_", &safe);
    if (strchr(".- ", safe.data[0]))
        safe.data[0] = '_';
    const char *dot = strrchr(safe.data, '.');
    const struct span extension =
        dot && strlen(dot) <= TRANSCRIPT_EXTENSION_MAX ? span_text(dot) : SPAN("");
    const struct span stem = span_of(safe.data, safe.size - extension.size);
    if (transcript_is_device(safe.data))
        strbuf_add_byte(out, '_');
    strbuf_add(out, utf8_cut(stem, TRANSCRIPT_NAME_MAX - 1 - extension.size));
    strbuf_add(out, extension);
    if (strchr(". ", out->data[out->size - 1]))
        out->data[out->size - 1] = '_';
}

void transcript_time(uint64_t time_us, struct strbuf *out)
{
    char text[UTC_TIME_SIZE];
    strbuf_add_text(out, utc_time_format(time_us, UTC_TIME_RFC3339_US, text));
}

static void transcript_part(const char *before, const char *text, struct strbuf *out)
{
    if (!text[0])
        return;
    strbuf_add_text(out, before);
    transcript_text(span_text(text), out);
}

static void transcript_lines(const char *label, const char *text, const char *line_end,
                             struct strbuf *out)
{
    for (struct span rest = span_text(text); rest.size > 0;) {
        struct span line = span_first(rest, span_index(rest, '\n'));
        rest = span_from(rest, line.size + 1);
        line.size -= line.size > 0 && line.ptr[line.size - 1] == '\r';
        strbuf_printf(out, "  %s", label);
        transcript_text(line, out);
        strbuf_add_text(out, line_end);
    }
}

void transcript_message(const Admin__RecordedMessage *m, const char *time, const char *line_end,
                        struct strbuf *out)
{
    const bool is_usual = strcmp(m->type, "chat") == 0 || strcmp(m->type, "groupchat") == 0;

    strbuf_add_text(out, time);
    transcript_part(" ", is_usual ? "" : m->type, out);
    transcript_part(" from ", m->from, out);
    transcript_part(" as ", m->nick, out);
    transcript_part(" to ", strcmp(m->to, m->room) == 0 ? "" : m->to, out);
    transcript_part(" in ", m->room, out);
    transcript_part(" at ", m->client_address, out);
    strbuf_add_text(out, line_end);

    const size_t heading_end = out->size;
    transcript_lines("",
                     m->is_encrypted ? "Encrypted end to end; the text is not readable." : "",
                     line_end, out);
    transcript_lines("", m->is_retracted ? "Retracted later." : "", line_end, out);
    transcript_lines("Corrects: ", m->corrects, line_end, out);
    transcript_lines("Retracts: ", m->retracts, line_end, out);
    transcript_lines("Subject: ", m->subject, line_end, out);
    transcript_lines("> ", m->text, line_end, out);
    transcript_lines("Also: ", m->other_text, line_end, out);
    for (size_t i = 0; i < m->n_urls; i++)
        transcript_lines("Link: ", strstr(m->text, m->urls[i]) ? "" : m->urls[i], line_end,
                         out);
    for (size_t i = 0; i < m->n_files; i++) {
        transcript_part("  File: files/", m->files[i]->id, out);
        transcript_part("/ ", m->files[i]->name, out);
        strbuf_add_text(out, line_end);
    }
    transcript_lines("", m->is_shortened ? "Shortened; an export has all of it." : "", line_end,
                     out);
    transcript_lines("", out->size == heading_end ? "No text." : "", line_end, out);
}
