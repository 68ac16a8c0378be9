/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xml/xml_document.h"

#include "base/sys/entropy.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"
#include "proto/xml/xml_expat.h"

enum { DOCUMENT_SEPARATOR = '\n' }; /* expat refuses a namespace that contains it */

struct xml_document_parser {
    XML_Parser expat;
    unsigned long salt;
};

/* The state of one document. */
struct document_parser {
    XML_Parser expat;
    struct arena *arena;
    struct xml_node *root, *open[XML_DOCUMENT_DEPTH_MAX];
    size_t depth, depth_max, node_count;
    struct strbuf text;  /* since the last tag */
    struct span last_ns; /* shared by consecutive names */
    int rc;
    const char *error;
};

static void document_fail(struct document_parser *p, int rc, const char *error)
{
    p->rc = rc;
    p->error = error;
    (void)XML_StopParser(p->expat, XML_FALSE);
}

static void document_split_name(struct document_parser *p, const char *expanded,
                                struct span *ret_name, struct span *ret_ns)
{
    const struct span whole = span_text(expanded);
    const size_t at = span_index(whole, DOCUMENT_SEPARATOR);
    if (++p->node_count > XML_DOCUMENT_NODES_MAX)
        document_fail(p, ERR_TOO_BIG, "the document has too many elements and attributes");
    if (whole.size > XML_DOCUMENT_NAME_MAX)
        document_fail(p, ERR_TOO_BIG, "a name or namespace is too long");
    if (at < whole.size && !span_equal(p->last_ns, span_first(whole, at)))
        p->last_ns = arena_copy(p->arena, span_first(whole, at));
    *ret_ns = at < whole.size ? p->last_ns : SPAN("");
    *ret_name = arena_copy(p->arena, at < whole.size ? span_from(whole, at + 1) : whole);
}

static void document_flush_text(struct document_parser *p)
{
    if (p->text.size > 0)
        xml_node_add_text(p->arena, p->open[p->depth - 1],
                          arena_copy(p->arena, strbuf_span(&p->text)));
    strbuf_clear(&p->text);
}

static void document_on_start(void *arg, const char *expanded, const char **attributes)
{
    struct document_parser *p = arg;
    struct span name, ns;
    if (p->rc == 0 && p->depth == p->depth_max)
        document_fail(p, ERR_TOO_BIG, "elements are nested too deeply");
    if (p->rc < 0)
        return;
    document_flush_text(p);
    document_split_name(p, expanded, &name, &ns);
    struct xml_node *node = xml_node_new_span(p->arena, name, ns);
    for (struct xml_attr **last = &node->attrs; *attributes && p->rc == 0; attributes += 2) {
        *last = arena_zeroed(p->arena, sizeof(**last));
        document_split_name(p, attributes[0], &(*last)->name, &(*last)->ns);
        (*last)->value = arena_copy(p->arena, span_text(attributes[1]));
        last = &(*last)->next;
    }
    if (p->depth > 0)
        xml_node_add(p->open[p->depth - 1], node);
    else
        p->root = node;
    p->open[p->depth++] = node;
}

static void document_on_end(void *arg, const char *name)
{
    struct document_parser *p = arg;
    (void)name;
    if (p->rc < 0)
        return;
    document_flush_text(p);
    p->depth--;
}

static void document_on_text(void *arg, const char *text, int size)
{
    struct document_parser *p = arg;
    strbuf_add(&p->text, span_of(text, (size_t)size));
}

/* Expat expands every attribute name before it reports an element, so a long namespace has to
 * be refused when it is declared. */
static void document_on_namespace(void *arg, const char *prefix, const char *uri)
{
    (void)prefix;
    if (uri && strlen(uri) > XML_DOCUMENT_NAME_MAX)
        document_fail(arg, ERR_TOO_BIG, "a name or namespace is too long");
}

static void document_on_doctype(void *arg, const char *name, const char *system_id,
                                const char *public_id, int has_subset)
{
    (void)name, (void)system_id, (void)public_id, (void)has_subset;
    document_fail(arg, ERR_PROTOCOL, "a document type declaration is not allowed");
}

struct xml_document_parser *xml_document_parser_new(void)
{
    struct xml_document_parser *parser = mem_zeroed(1, sizeof(*parser));
    parser->expat = xml_expat_new(NULL, DOCUMENT_SEPARATOR);
    entropy_fill(&parser->salt, sizeof(parser->salt));
    return parser;
}

void xml_document_parser_free(struct xml_document_parser *parser)
{
    if (parser)
        XML_ParserFree(parser->expat);
    free(parser);
}

int xml_document_parse(struct span bytes, struct arena *arena, struct xml_node **ret_root,
                       const char **ret_error)
{
    return xml_document_parse_with(NULL, bytes, XML_DOCUMENT_DEPTH_MAX, arena, ret_root,
                                   ret_error);
}

int xml_document_parse_with(struct xml_document_parser *parser, struct span bytes,
                            size_t depth_max, struct arena *arena, struct xml_node **ret_root,
                            const char **ret_error)
{
    if (bytes.size > XML_DOCUMENT_SIZE_MAX) {
        *ret_error = "the document is too large";
        return ERR_TOO_BIG;
    }
    struct document_parser p = {.expat = parser ? parser->expat
                                                : xml_expat_new(NULL, DOCUMENT_SEPARATOR),
                                .arena = arena,
                                .depth_max = depth_max};
    if (parser)
        xml_expat_set_salt(p.expat, parser->salt);
    XML_SetUserData(p.expat, &p);
    XML_SetElementHandler(p.expat, document_on_start, document_on_end);
    XML_SetCharacterDataHandler(p.expat, document_on_text);
    XML_SetStartNamespaceDeclHandler(p.expat, document_on_namespace);
    XML_SetStartDoctypeDeclHandler(p.expat, document_on_doctype);
    const bool is_refused = xml_expat_parse(p.expat, bytes, true) != XML_STATUS_OK && p.rc == 0;
    if (is_refused && XML_GetErrorCode(p.expat) == XML_ERROR_NO_MEMORY) {
        p.rc = ERR_TOO_BIG;
        p.error = XML_EXPAT_OVER_BUDGET;
    } else if (is_refused) {
        p.rc = ERR_PROTOCOL;
        p.error = arena_printf(arena, "malformed XML at line %lu, column %lu: %s",
                               (unsigned long)XML_EXPAT_CURRENT(LineNumber, p.expat),
                               (unsigned long)XML_EXPAT_CURRENT(ColumnNumber, p.expat) + 1,
                               XML_ErrorString(XML_GetErrorCode(p.expat)));
    }
    if (parser)
        (void)XML_ParserReset(p.expat, NULL);
    else
        XML_ParserFree(p.expat);
    strbuf_wipe(&p.text);
    *ret_root = p.rc == 0 ? p.root : NULL;
    *ret_error = p.error;
    return p.rc;
}
