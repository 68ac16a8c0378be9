/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/import/import_migration.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/util/utf8.h"
#include "proto/auth/address.h"
#include "proto/xml/xml_document.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/xmpp_ns.h"

enum {
    MIGRATION_WARNINGS_MAX = 10000, /* for one item: as many as a room has affiliations */
    MIGRATION_DEPTH_MAX = 48,       /* leaves room for the elements of an archive result */
};

void import_migration_skip(struct import_migration *m, const char *reason)
{
    m->call->result->outcome = ADMIN__MIGRATION_RESULT__OUTCOME__SKIPPED;
    m->call->result->reason = arena_text(m->in.arena, span_text(reason));
}

void import_migration_refuse(struct import_migration *m, const char *reason)
{
    m->call->result->outcome = ADMIN__MIGRATION_RESULT__OUTCOME__REFUSED;
    m->call->result->reason = arena_text(m->in.arena, span_text(reason));
}

void import_migration_warn(struct import_migration *m, const char *format, ...)
{
    Admin__MigrationResult *result = m->call->result;
    char text[400];
    va_list args;

    if (result->n_warnings == MIGRATION_WARNINGS_MAX)
        return;
    va_start(args, format);
    (void)vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    utf8_repair(text);
    if ((result->n_warnings & (result->n_warnings - 1)) == 0) { /* full at powers of two */
        char **longer =
            arena_zeroed(m->in.arena, (2 * result->n_warnings + 1) * sizeof(char *));
        for (size_t i = 0; i < result->n_warnings; i++)
            longer[i] = result->warnings[i];
        result->warnings = longer;
    }
    result->warnings[result->n_warnings++] = arena_text(m->in.arena, span_text(text));
}

Store__SourceRow *import_migration_source(struct import_migration *m, enum keyspace_source kind,
                                          const char *owner, const char *item, size_t capacity)
{
    Store__SourceRow *row = read_source(m->in.view, kind, owner, item, capacity, m->in.arena);
    if (!row)
        import_migration_refuse(m, "the store cannot be read");
    return row;
}

void import_migration_remember(struct import_migration *m, Store__SourceRow *row,
                               bool has_change)
{
    if (has_change) {
        read_source_attach(m->in.commands[m->in.count - 1], row, m->in.arena);
        return;
    }
    *import_output_add(&m->in, STORE__COMMAND__BODY_OBJECT_CHANGE) =
        *read_source_command(row, m->in.arena);
    m->source_count++;
}

char *import_migration_bare(const struct import_migration *m, const char *text)
{
    struct address_text storage;
    struct address address;
    return address_parse(span_text(text), &storage, &address) < 0
               ? NULL
               : arena_text(m->in.arena, address_bare(&address));
}

/* NOLINTNEXTLINE(misc-no-recursion): at most MIGRATION_DEPTH_MAX deep */
static void migration_move_to_client(struct xml_node *n, struct span former)
{
    n->ns = SPAN(XMPP_NS_CLIENT);
    for (struct xml_node *child = xml_node_child(n, NULL, NULL); child;
         child = xml_node_next(child, NULL, NULL))
        if (span_equal(child->ns, former))
            migration_move_to_client(child, former);
}

struct xml_node *import_migration_stanza(const struct import_migration *m, const char *xml)
{
    struct xml_node *root = NULL;
    const char *error = NULL;
    if (!xml[0] || xml_document_parse_with(m->call->parser, span_text(xml), MIGRATION_DEPTH_MAX,
                                           m->in.arena, &root, &error) < 0)
        return NULL;
    if (!xml_node_is(root, "message", NULL))
        return NULL;
    migration_move_to_client(root, root->ns);
    return xml_writer_size(root, root->ns) <= XML_WRITER_STANZA_MAX ? root : NULL;
}
