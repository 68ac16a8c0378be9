/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/sip/body/html_text.h"

#include <ctype.h>
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "proto/sip/sip_text.h"

enum { HTML_REFERENCE_MAX = 12 };

/* U+00A0 to U+00FF, in order. */
static const char html_latin1[] =
    "nbsp iexcl cent pound curren yen brvbar sect uml copy ordf laquo not shy reg macr "
    "deg plusmn sup2 sup3 acute micro para middot cedil sup1 ordm raquo frac14 frac12 "
    "frac34 iquest Agrave Aacute Acirc Atilde Auml Aring AElig Ccedil Egrave Eacute Ecirc "
    "Euml Igrave Iacute Icirc Iuml ETH Ntilde Ograve Oacute Ocirc Otilde Ouml times "
    "Oslash Ugrave Uacute Ucirc Uuml Yacute THORN szlig agrave aacute acirc atilde auml "
    "aring aelig ccedil egrave eacute ecirc euml igrave iacute icirc iuml eth ntilde "
    "ograve oacute ocirc otilde ouml divide oslash ugrave uacute ucirc uuml yacute thorn "
    "yuml ";

static const struct {
    const char *name;
    uint32_t code;
} html_references[] = {
    {"amp", '&'},       {"lt", '<'},       {"gt", '>'},       {"quot", '"'},
    {"apos", '\''},     {"ndash", 0x2013}, {"mdash", 0x2014}, {"lsquo", 0x2018},
    {"rsquo", 0x2019},  {"ldquo", 0x201c}, {"rdquo", 0x201d}, {"bull", 0x2022},
    {"hellip", 0x2026}, {"euro", 0x20ac},  {"trade", 0x2122},
};

struct html_state {
    struct strbuf *out;
    struct span link;   /* the href of the open <a> */
    size_t link_at;     /* where its text begins */
    struct span hidden; /* the open element whose content is dropped */
    bool is_preformatted;
};

/* The position of a word, in any case, in a list whose words each end with a space; or -1. */
static int html_position(const char *words, struct span word, bool is_exact)
{
    for (int i = 0; *words; i++, words += strcspn(words, " ") + 1)
        if (strcspn(words, " ") == word.size &&
            (is_exact ? strncmp : strncasecmp)(words, word.ptr, word.size) == 0)
            return i;
    return -1;
}

/* The character for the text between '&' and ';', or 0. */
static uint32_t html_reference(struct span name)
{
    if (name.size > 1 && name.ptr[0] == '#') {
        const bool is_hex = (name.ptr[1] | 0x20) == 'x';
        char *end = NULL; /* the ';' stops strtoul() */
        const unsigned long code = strtoul(name.ptr + 1 + is_hex, &end, is_hex ? 16 : 10);
        const bool is_valid = code < 0xd800 || (code >= 0xe000 && code <= 0x10ffff);
        return end == name.ptr + name.size && is_valid ? (uint32_t)code : 0;
    }
    for (size_t i = 0; i < COUNT_OF(html_references); i++)
        if (span_is(name, html_references[i].name))
            return html_references[i].code;
    const int position = html_position(html_latin1, name, true);
    return position < 0 ? 0 : 0xa0 + (uint32_t)position;
}

static void html_add_character(struct strbuf *out, uint32_t code)
{
    static const uint8_t leads[] = {0, 0xc0, 0xe0, 0xf0};
    unsigned more = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
    strbuf_add_byte(out, (char)(leads[more] | code >> 6 * more));
    while (more-- > 0)
        strbuf_add_byte(out, (char)(0x80 | (code >> 6 * more & 0x3f)));
}

static void html_add_text(struct strbuf *out, struct span text, bool is_preformatted)
{
    for (size_t i = 0; i < text.size; i++) {
        const struct span ahead = span_first(span_from(text, i + 1), HTML_REFERENCE_MAX);
        const size_t size = text.ptr[i] == '&' ? span_index(ahead, ';') : ahead.size;
        const uint32_t code = size < ahead.size ? html_reference(span_first(ahead, size)) : 0;
        if (code) {
            html_add_character(out, code == 0xa0 ? ' ' : code);
            i += size + 1;
        } else if (is_preformatted || !isspace((uint8_t)text.ptr[i])) {
            strbuf_add_byte(out, text.ptr[i]);
        } else if (out->size > 0 && !isspace((uint8_t)out->data[out->size - 1])) {
            strbuf_add_byte(out, ' ');
        }
    }
}

static void html_trim(struct strbuf *out, const char *spaces)
{
    while (out->size > 0 && strchr(spaces, out->data[out->size - 1]))
        out->data[--out->size] = '\0';
}

static struct span html_href(struct span tag)
{
    while (tag.size > 0 && !sip_text_is(span_first(tag, 6), " href="))
        tag = span_from(tag, 1);
    const struct span value = span_from(tag, 6);
    if (value.size == 0 || (value.ptr[0] != '"' && value.ptr[0] != '\''))
        return span_first(value, span_index(value, ' '));
    return span_first(span_from(value, 1), span_index(span_from(value, 1), value.ptr[0]));
}

static void html_end_link(struct html_state *s)
{
    CLEANUP(strbuf_done) struct strbuf address = {0};
    html_add_text(&address, s->link, false);
    if (address.size > 0 &&
        !span_equal(strbuf_span(&address), span_from(strbuf_span(s->out), s->link_at)))
        strbuf_printf(s->out, " (%s)", address.data);
    s->link = SPAN("");
}

/* tag: the text between the angle brackets. */
static void html_read_tag(struct html_state *s, struct span tag)
{
    const bool is_end = span_has_prefix(tag, SPAN("/"));
    struct span name = span_first(span_from(tag, is_end), 0);
    while (is_end + name.size < tag.size && isalnum((uint8_t)name.ptr[name.size]))
        name.size++;
    if (s->hidden.size > 0) {
        if (is_end && name.size == s->hidden.size &&
            strncasecmp(name.ptr, s->hidden.ptr, name.size) == 0)
            s->hidden = SPAN("");
    } else if (!is_end && html_position("script style title ", name, false) >= 0) {
        s->hidden = name;
    } else if (sip_text_is(name, "a")) {
        html_end_link(s);
        s->link = is_end ? SPAN("") : html_href(tag);
        s->link_at = s->out->size;
    } else if (html_position("td th ", name, false) >= 0) {
        html_add_text(s->out, SPAN(" "), false);
    } else if (html_position("br p div li tr pre blockquote hr h1 h2 h3 h4 h5 h6 ", name,
                             false) >= 0) {
        html_trim(s->out, " ");
        if (s->out->size > 0 &&
            (sip_text_is(name, "br") || s->out->data[s->out->size - 1] != '\n'))
            strbuf_add_byte(s->out, '\n');
        s->is_preformatted = sip_text_is(name, "pre") ? !is_end : s->is_preformatted;
    }
}

/* The size of the tag or comment at the start, without its '>'. */
static size_t html_tag_size(struct span html)
{
    if (span_has_prefix(html, SPAN("<!--"))) {
        const char *end = memmem(html.ptr, html.size, "-->", 3);
        return end ? (size_t)(end - html.ptr) + 2 : html.size;
    }
    size_t size = 1;
    for (; size < html.size && html.ptr[size] != '>'; size++)
        if (html.ptr[size - 1] == '=' && (html.ptr[size] == '"' || html.ptr[size] == '\''))
            size += span_index(span_from(html, size + 1), html.ptr[size]) + 1;
    return MIN(size, html.size);
}

void html_text_convert(struct span html, struct strbuf *out)
{
    struct html_state s = {.out = out};
    while (html.size > 0) {
        const bool is_tag =
            html.size > 1 && html.ptr[0] == '<' &&
            (html.ptr[1] == '/' ||
             (s.hidden.size == 0 &&
              (isalpha((uint8_t)html.ptr[1]) || html.ptr[1] == '!' || html.ptr[1] == '?')));
        const size_t size =
            is_tag ? html_tag_size(html) : 1 + span_index(span_from(html, 1), '<');
        if (is_tag)
            html_read_tag(&s, span_from(span_first(html, size), 1));
        else if (s.hidden.size == 0)
            html_add_text(out, span_first(html, size), s.is_preformatted);
        html = span_from(html, size + is_tag);
    }
    html_trim(out, " \n");
}
