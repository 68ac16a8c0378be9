/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/webhook/webhook_markup.h"

#include <ctype.h>

#include "base/util/decimal.h"
#include "base/util/utc_time.h"

static void markup_unescape(struct strbuf *out, struct span text)
{
    static const char *const entities[] = {"&amp;", "&lt;", "&gt;"};

    while (text.size) {
        const size_t plain = span_index(text, '&');
        strbuf_add(out, span_first(text, plain));
        text = span_from(text, plain);
        size_t i = 0;
        while (i < COUNT_OF(entities) && !span_has_prefix(text, span_text(entities[i])))
            i++;
        const bool is_entity = i < COUNT_OF(entities);
        strbuf_add(out, is_entity ? span_of(&"&<>"[i], 1) : span_first(text, 1));
        text = span_from(text, is_entity ? strlen(entities[i]) : 1);
    }
}

void webhook_markup_add_date(struct strbuf *out, struct span seconds)
{
    char text[UTC_TIME_SIZE];
    uint32_t number = 0;

    if (decimal_u32(seconds, &number) == 0)
        strbuf_printf(out, "%s UTC", utc_time_format_s(number, UTC_TIME_SQL, text));
    else
        strbuf_add(out, seconds);
}

static bool markup_is_url(struct span target)
{
    size_t scheme = 0;

    while (scheme < target.size && isalnum((uint8_t)target.ptr[scheme]))
        scheme++;
    return (scheme > 0 && span_has_prefix(span_from(target, scheme), SPAN("://"))) ||
           span_has_prefix(target, SPAN("mailto:")) || span_has_prefix(target, SPAN("tel:"));
}

static void markup_add_url(struct strbuf *out, struct span url, bool has_label)
{
    strbuf_add_text(out, has_label ? " (" : "");
    markup_unescape(out, url);
    strbuf_add_text(out, has_label ? ")" : "");
}

/* <!date^SECONDS^FORMAT^URL|FALLBACK>; the URL is optional. */
static void markup_add_date(struct strbuf *out, struct span parts, struct span label)
{
    const size_t end = span_index(parts, '^');
    const struct span format = span_from(parts, end + 1);
    const struct span url = span_from(format, span_index(format, '^') + 1);

    if (label.size)
        markup_unescape(out, label);
    else
        webhook_markup_add_date(out, span_first(parts, end));
    if (url.size)
        markup_add_url(out, url, true);
}

/* The content of angle brackets. Returns false if it is no markup. */
static bool markup_add_tag(struct strbuf *out, struct span tag)
{
    static const struct {
        const char *prefix, *sign;
    } mentions[] = {{"@", "@"}, {"#", "#"}, {"!subteam^", "@"}};
    const struct span target = span_first(tag, span_index(tag, '|'));
    const struct span label = span_from(tag, target.size + 1);

    if (markup_is_url(target)) {
        const bool has_label = label.size && !span_equal(label, target);
        markup_unescape(out, has_label ? label : SPAN(""));
        markup_add_url(out, target, has_label);
        return true;
    }
    if (span_has_prefix(target, SPAN("!date^"))) {
        markup_add_date(out, span_from(target, strlen("!date^")), label);
        return true;
    }
    if (span_is(target, "!here") || span_is(target, "!channel") ||
        span_is(target, "!everyone")) {
        strbuf_printf(out, "@%.*s", SPAN_ARG(span_from(target, 1)));
        return true;
    }
    for (size_t i = 0; i < COUNT_OF(mentions); i++) {
        const struct span id = span_from(target, strlen(mentions[i].prefix));
        if (!span_has_prefix(target, span_text(mentions[i].prefix)) || id.size == 0 ||
            span_index(id, ' ') < id.size)
            continue;
        if (!span_has_prefix(label, span_text(mentions[i].sign)))
            strbuf_add_text(out, mentions[i].sign);
        markup_unescape(out, label.size ? label : id);
        return true;
    }
    return false;
}

void webhook_markup_add(struct strbuf *out, const char *text)
{
    for (const char *open = strchr(text, '<'); open; open = strchr(text, '<')) {
        const size_t size = strcspn(open + 1, "<>");
        markup_unescape(out, span_of(text, (size_t)(open - text)));
        if (open[size + 1] == '>' && markup_add_tag(out, span_of(open + 1, size))) {
            text = open + size + 2;
        } else {
            strbuf_add_byte(out, '<');
            text = open + 1;
        }
    }
    markup_unescape(out, span_text(text));
}
