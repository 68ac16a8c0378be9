/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xml/xml_splitter.h"

#include "base/util/mem.h"
#include "base/util/strbuf.h"
#include "proto/xml/xml_expat.h"

enum { SPLITTER_SEPARATOR = '\n' }; /* expat refuses a namespace that contains it */

struct xml_splitter {
    XML_Parser expat;
    struct xml_splitter_events events;
    struct arena arena;
    size_t containers;                             /* open containers */
    struct xml_node *open[XML_SPLITTER_DEPTH_MAX]; /* open elements of the tree being built */
    size_t depth, size;                            /* of that tree */
    bool is_cut, has_root;
    struct strbuf text; /* since the last tag */
    int64_t fed;        /* total bytes fed */
    const char *error;
};

void xml_splitter_fail(struct xml_splitter *s, const char *error)
{
    s->error = error;
    (void)XML_StopParser(s->expat, XML_FALSE);
}

static void splitter_name(struct xml_splitter *s, const char *expanded, struct span *ret_name,
                          struct span *ret_ns)
{
    const struct span whole = arena_copy(&s->arena, span_text(expanded));
    const size_t at = span_index(whole, SPLITTER_SEPARATOR);
    *ret_ns = at < whole.size ? span_first(whole, at) : SPAN("");
    *ret_name = at < whole.size ? span_from(whole, at + 1) : whole;
    s->size += whole.size;
}

static struct xml_node *splitter_node(struct xml_splitter *s, const char *expanded,
                                      const char **attributes)
{
    struct span name, ns;
    splitter_name(s, expanded, &name, &ns);
    struct xml_node *n = xml_node_new_span(&s->arena, name, ns);
    for (struct xml_attr **last = &n->attrs; *attributes; attributes += 2) {
        *last = arena_zeroed(&s->arena, sizeof(**last));
        splitter_name(s, attributes[0], &(*last)->name, &(*last)->ns);
        (*last)->value = arena_copy(&s->arena, span_text(attributes[1]));
        s->size += (*last)->value.size;
        last = &(*last)->next;
    }
    return n;
}

static void splitter_flush_text(struct xml_splitter *s)
{
    if (s->text.size > 0 && !s->is_cut)
        xml_node_add_text(&s->arena, s->open[s->depth - 1],
                          arena_copy(&s->arena, strbuf_span(&s->text)));
    strbuf_clear(&s->text);
}

static void splitter_reset(struct xml_splitter *s)
{
    arena_reset(&s->arena);
    s->size = 0;
    s->is_cut = false;
}

static void splitter_on_start(void *arg, const char *expanded, const char **attributes)
{
    struct xml_splitter *s = arg;
    if (s->error)
        return;
    s->has_root = true;
    splitter_flush_text(s);
    s->is_cut |= s->depth >= XML_SPLITTER_DEPTH_MAX || s->size > s->events.size_max;
    struct xml_node *n = s->is_cut ? NULL : splitter_node(s, expanded, attributes);
    if (s->depth == 0 && s->events.opened(n, s->containers, s->events.arg)) {
        s->containers++;
        splitter_reset(s);
        return;
    }
    if (n && s->depth > 0)
        xml_node_add(s->open[s->depth - 1], n);
    if (n)
        s->open[s->depth] = n;
    s->depth++;
}

static void splitter_on_end(void *arg, const char *name)
{
    struct xml_splitter *s = arg;
    (void)name;
    if (s->error)
        return;
    if (s->depth == 0) {
        s->events.closed(--s->containers, s->events.arg);
        return;
    }
    splitter_flush_text(s);
    if (--s->depth > 0)
        return;
    s->events.element(s->open[0], s->containers, s->is_cut, s->events.arg);
    splitter_reset(s);
}

static void splitter_on_text(void *arg, const char *text, int size)
{
    struct xml_splitter *s = arg;
    if (s->depth == 0)
        return;
    s->size += (size_t)size;
    s->is_cut |= s->size > s->events.size_max;
    if (!s->is_cut)
        strbuf_add(&s->text, span_of(text, (size_t)size));
}

static void splitter_on_doctype(void *arg, const char *name, const char *system_id,
                                const char *public_id, int has_subset)
{
    (void)name, (void)system_id, (void)public_id, (void)has_subset;
    xml_splitter_fail(arg, "a document type declaration is not allowed");
}

struct xml_splitter *xml_splitter_new(const struct xml_splitter_events *events)
{
    struct xml_splitter *s = mem_zeroed(1, sizeof(*s));
    s->events = *events;
    s->expat = xml_expat_new(NULL, SPLITTER_SEPARATOR);
    XML_SetUserData(s->expat, s);
    XML_SetElementHandler(s->expat, splitter_on_start, splitter_on_end);
    XML_SetCharacterDataHandler(s->expat, splitter_on_text);
    XML_SetStartDoctypeDeclHandler(s->expat, splitter_on_doctype);
    return s;
}

void xml_splitter_free(struct xml_splitter *s)
{
    XML_ParserFree(s->expat);
    arena_wipe(&s->arena);
    strbuf_wipe(&s->text);
    free(s);
}

static const char *splitter_explain(const struct xml_splitter *s)
{
    const enum XML_Error code = XML_GetErrorCode(s->expat);
    if (code == XML_ERROR_NO_ELEMENTS && !s->has_root)
        return "the file is empty";
    if (code == XML_ERROR_NO_ELEMENTS || code == XML_ERROR_UNCLOSED_TOKEN ||
        code == XML_ERROR_PARTIAL_CHAR || code == XML_ERROR_UNCLOSED_CDATA_SECTION)
        return "the file ends early";
    if (code == XML_ERROR_UNKNOWN_ENCODING || code == XML_ERROR_INCORRECT_ENCODING)
        return "the declared encoding is wrong or unsupported; convert the file to UTF-8";
    if (code == XML_ERROR_NO_MEMORY)
        return XML_EXPAT_OVER_BUDGET;
    if (code == XML_ERROR_INVALID_TOKEN)
        return "invalid XML: a misplaced character, or text that is not in the declared "
               "encoding (by default UTF-8)";
    return XML_ErrorString(code);
}

const char *xml_splitter_feed(struct xml_splitter *s, struct span bytes)
{
    if (s->error)
        return s->error;
    s->fed += (int64_t)bytes.size;
    const bool is_parsed = xml_expat_parse(s->expat, bytes, bytes.size == 0) == XML_STATUS_OK;
    const int64_t parsed = XML_EXPAT_CURRENT(ByteIndex, s->expat);
    if (!is_parsed && !s->error)
        s->error = splitter_explain(s);
    if (!s->error && parsed >= 0 && s->fed - parsed > XML_SPLITTER_TOKEN_MAX)
        s->error = "a tag or comment is larger than 4 MiB";
    return s->error;
}

size_t xml_splitter_line(const struct xml_splitter *s)
{
    return (size_t)XML_EXPAT_CURRENT(LineNumber, s->expat);
}
