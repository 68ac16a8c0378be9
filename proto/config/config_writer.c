/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/config/config_writer.h"

#include <stdlib.h>
#include <yaml.h>

#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "proto/rpc/object/object_value.h"

static int config_writer_text(yaml_document_t *d, const char *text)
{
    yaml_scalar_style_t style =
        strchr(text, '\n') ? YAML_LITERAL_SCALAR_STYLE : YAML_ANY_SCALAR_STYLE;
    if (!text[0] || strcmp(text, "null") == 0 || strcmp(text, "~") == 0)
        style = YAML_DOUBLE_QUOTED_SCALAR_STYLE;
    return yaml_document_add_scalar(d, NULL, (const yaml_char_t *)text, -1, style);
}

static void config_writer_pair(yaml_document_t *d, int mapping, const char *key, int value)
{
    if (!yaml_document_append_mapping_pair(d, mapping, config_writer_text(d, key), value))
        abort();
}

static int config_writer_list(yaml_document_t *d, char *const *texts, size_t count)
{
    const int list = yaml_document_add_sequence(d, NULL, YAML_FLOW_SEQUENCE_STYLE);
    for (size_t i = 0; i < count; i++)
        (void)yaml_document_append_sequence_item(d, list, config_writer_text(d, texts[i]));
    return list;
}

static int config_writer_reference(yaml_document_t *d, const struct config_file_reference *r)
{
    const int mapping = yaml_document_add_mapping(d, NULL, YAML_FLOW_MAPPING_STYLE);
    config_writer_pair(d, mapping, r->file ? "file" : "env",
                       config_writer_text(d, r->file ? r->file : r->variable));
    if (r->is_optional)
        config_writer_pair(d, mapping, "optional", config_writer_text(d, "true"));
    return mapping;
}

static void config_writer_group(yaml_document_t *d, int mapping, const Admin__GroupRequest *g,
                                struct arena *arena)
{
    const bool is_off = g->ha == ADMIN__GROUP_REQUEST__SWITCH__OFF;
    config_writer_pair(d, mapping, "nodes", config_writer_list(d, g->nodes, g->n_nodes));
    if (g->mode)
        config_writer_pair(d, mapping, "mode",
                           config_writer_text(d, config_file_group_mode(g->mode)));
    if (g->ha)
        config_writer_pair(d, mapping, "ha", config_writer_text(d, is_off ? "false" : "true"));
    if (g->fallback_seconds)
        config_writer_pair(
            d, mapping, "fallback_seconds",
            config_writer_text(d,
                               g->fallback_seconds < 0
                                   ? "manual"
                                   : decimal_text(arena, (uint64_t)g->fallback_seconds).ptr));
}

static int config_writer_item(yaml_document_t *d, const struct config_file_item *item)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const int mapping = yaml_document_add_mapping(d, NULL, YAML_BLOCK_MAPPING_STYLE);
    if (!item->kind || item->kind->list)
        config_writer_pair(d, mapping, "name", config_writer_text(d, item->name));
    if (item->group)
        config_writer_group(d, mapping, item->group, &arena);
    for (size_t i = 0; i < item->field_count; i++) {
        const char *field = item->fields[i];
        const bool is_list =
            object_value_field(item->object, field)->label == PROTOBUF_C_LABEL_REPEATED;
        config_writer_pair(
            d, mapping, field,
            is_list ? config_writer_list(d, *(char ***)object_value_at(item->object, field),
                                         object_value_count(item->object, field))
                    : config_writer_text(d, object_value_text(item->object, field, 0, &arena)));
    }
    for (const struct config_file_reference *r = item->references; r; r = r->next)
        config_writer_pair(d, mapping, r->field->name, config_writer_reference(d, r));
    return mapping;
}

static int config_writer_section(yaml_document_t *d, const struct config_file_section *section)
{
    const bool is_settings = strcmp(section->name, "settings") == 0;
    if (section->kind && !section->kind->list)
        return config_writer_item(d, section->items);
    const int node = is_settings
                         ? yaml_document_add_mapping(d, NULL, YAML_BLOCK_MAPPING_STYLE)
                         : yaml_document_add_sequence(d, NULL, YAML_BLOCK_SEQUENCE_STYLE);
    for (const struct config_file_item *item = section->items; item; item = item->next) {
        if (!is_settings)
            (void)yaml_document_append_sequence_item(d, node, config_writer_item(d, item));
        else
            config_writer_pair(d, node, item->name,
                               item->value ? config_writer_text(d, item->value)
                                           : config_writer_reference(d, item->references));
    }
    return node;
}

static int config_writer_output(void *out, unsigned char *bytes, size_t size)
{
    strbuf_add(out, span_of(bytes, size));
    return 1;
}

void config_writer_cluster(const struct config_file_cluster *cluster, struct strbuf *out)
{
    yaml_document_t d;
    yaml_emitter_t emitter;
    if (!yaml_document_initialize(&d, NULL, NULL, NULL, 0, 1) ||
        !yaml_emitter_initialize(&emitter))
        abort();
    const int root = yaml_document_add_mapping(&d, NULL, YAML_BLOCK_MAPPING_STYLE);
    if (cluster->domain) {
        const int connection = yaml_document_add_mapping(&d, NULL, YAML_BLOCK_MAPPING_STYLE);
        config_writer_pair(&d, connection, "domain", config_writer_text(&d, cluster->domain));
        config_writer_pair(&d, root, "cluster", connection);
    }
    for (const struct config_file_section *s = cluster->sections; s; s = s->next)
        config_writer_pair(&d, root, s->name, config_writer_section(&d, s));
    yaml_emitter_set_output(&emitter, config_writer_output, out);
    yaml_emitter_set_unicode(&emitter, 1);
    yaml_emitter_set_width(&emitter, -1);
    if (!yaml_emitter_dump(&emitter, &d) || !yaml_emitter_flush(&emitter)) /* deletes d */
        abort();
    yaml_emitter_delete(&emitter);
}
