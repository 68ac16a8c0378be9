/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xml/xml_expat.h"

#include <stdlib.h>

#include "base/util/mem_budget.h"

enum {
    EXPAT_BUDGET_BASE = 16 << 20, /* bytes that one call may allocate ... */
    EXPAT_BUDGET_PER_BYTE = 8,    /* ... and this many for each byte of input */
};

XML_Parser xml_expat_new(const char *encoding, char separator)
{
    static const XML_Memory_Handling_Suite memory = {mem_budget_malloc, mem_budget_realloc,
                                                     free};
    const char separators[] = {separator, '\0'};
    XML_Parser parser = XML_ParserCreate_MM(encoding, &memory, separators);
    if (!parser)
        abort(); /* out of memory */
    return parser;
}

enum XML_Status xml_expat_parse(XML_Parser parser, struct span bytes, bool is_final)
{
    const size_t outer = mem_budget_set(EXPAT_BUDGET_BASE + EXPAT_BUDGET_PER_BYTE * bytes.size);
    const enum XML_Status status = XML_Parse(parser, bytes.ptr, (int)bytes.size, is_final);
    (void)mem_budget_set(outer);
    return status;
}

enum XML_Status xml_expat_resume(XML_Parser parser)
{
    const size_t outer = mem_budget_set(EXPAT_BUDGET_BASE);
    const enum XML_Status status = XML_ResumeParser(parser);
    (void)mem_budget_set(outer);
    return status;
}

/* Returns the name, and stores the namespace. Both point into `joined`. */
static struct span expat_split(const char *joined, struct span *ret_ns)
{
    const struct span all = span_text(joined);
    const size_t border = span_index(all, XML_EXPAT_SEPARATOR);
    *ret_ns = border < all.size ? span_first(all, border) : SPAN("");
    return border < all.size ? span_from(all, border + 1) : all;
}

struct xml_node *xml_expat_element(const char *name, const char **attributes,
                                   const struct xml_node *parent, struct arena *arena)
{
    struct span ns;
    const struct span local = arena_copy(arena, expat_split(name, &ns));
    const bool is_shared = parent && span_equal(parent->ns, ns);
    struct xml_node *n =
        xml_node_new_span(arena, local, is_shared ? parent->ns : arena_copy(arena, ns));
    struct xml_attr **end = &n->attrs;
    for (const char **a = attributes; *a; a += 2) {
        struct xml_attr *attr = *end = arena_zeroed(arena, sizeof(*attr));
        attr->name = arena_copy(arena, expat_split(a[0], &ns));
        attr->ns = ns.size > 0 ? arena_copy(arena, ns) : SPAN("");
        attr->value = arena_copy(arena, span_text(a[1]));
        end = &attr->next;
    }
    return n;
}
