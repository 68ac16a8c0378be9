/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/config/config_file.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <yaml.h>

#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/hashmap.h"
#include "base/util/utf8.h"
#include "proto/config/setting_history.h"
#include "proto/rpc/object/object_rules.h"
#include "proto/rpc/rpc_json_input.h"
#include "proto/rpc/rpc_message.h"

enum { CONFIG_FILE_DEPTH_MAX = 8, CONFIG_FILE_LIST_MAX = 1000, CONFIG_FILE_NAME_MAX = 256 };

struct config_file_reader {
    yaml_document_t document;
    struct arena *arena;
    struct strbuf *why;
    size_t item_count;
};

static const char *const config_file_modes[] = {"", "balanced", "active-standby", "manual"};

const char *config_file_group_mode(Admin__GroupMode mode)
{
    return config_file_modes[(unsigned)mode < 4 ? mode : 0];
}

__attribute__((format(printf, 3, 4))) static bool
config_file_refuse(struct config_file_reader *r, const yaml_node_t *at, const char *format, ...)
{
    char text[400];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    utf8_repair(text);
    strbuf_printf(r->why, "line %zu: %s", at->start_mark.line + 1, text);
    return false;
}

static yaml_node_t *config_file_node(struct config_file_reader *r, int id)
{
    return yaml_document_get_node(&r->document, id);
}

/* An unquoted null is the empty string. NULL after an error. */
static char *config_file_text(struct config_file_reader *r, const yaml_node_t *n,
                              const char *what)
{
    if (n->type != YAML_SCALAR_NODE || memchr(n->data.scalar.value, 0, n->data.scalar.length)) {
        config_file_refuse(r, n, "%s must be one value", what);
        return NULL;
    }
    const struct span text = span_of(n->data.scalar.value, n->data.scalar.length);
    const bool is_null = n->data.scalar.style == YAML_PLAIN_SCALAR_STYLE &&
                         (span_is(text, "~") || span_is(text, "null"));
    return arena_text(r->arena, is_null ? SPAN("") : text);
}

static bool config_file_is_empty(const yaml_node_t *n)
{
    return n->type == YAML_SCALAR_NODE && n->data.scalar.length == 0;
}

typedef bool (*config_file_pair_fn)(struct config_file_reader *r, char *key, yaml_node_t *value,
                                    void *arg);

static bool config_file_each_pair(struct config_file_reader *r, const yaml_node_t *n,
                                  const char *what, config_file_pair_fn each, void *arg)
{
    struct hashmap seen = {0};
    bool is_good = true;
    if (n->type != YAML_MAPPING_NODE)
        return config_file_is_empty(n) || config_file_refuse(r, n, "%s must have keys", what);
    for (const yaml_node_pair_t *pair = n->data.mapping.pairs.start;
         is_good && pair < n->data.mapping.pairs.top; pair++) {
        const yaml_node_t *key = config_file_node(r, pair->key);
        char *name = config_file_text(r, key, "a key");
        if (name && hashmap_set(&seen, span_text(name), name))
            is_good = config_file_refuse(r, key, "%s is given twice", name);
        else
            is_good = name && each(r, name, config_file_node(r, pair->value), arg);
    }
    hashmap_done(&seen);
    return is_good;
}

/* A list of values; a single value is a list of one. NULL after an error. */
static char **config_file_list(struct config_file_reader *r, const yaml_node_t *n,
                               const char *what, size_t *ret_count)
{
    const bool is_list = n->type == YAML_SEQUENCE_NODE;
    const size_t count =
        is_list ? (size_t)(n->data.sequence.items.top - n->data.sequence.items.start) : 1;
    if (count > CONFIG_FILE_LIST_MAX) {
        config_file_refuse(r, n, "%s has more than 1,000 values", what);
        return NULL;
    }
    char **texts = arena_zeroed(r->arena, (count + 1) * sizeof(*texts));
    for (size_t i = 0; i < count; i++) {
        texts[i] = config_file_text(
            r, is_list ? config_file_node(r, n->data.sequence.items.start[i]) : n, what);
        if (!texts[i])
            return NULL;
    }
    *ret_count = count;
    return texts;
}

/* ---- Items ------------------------------------------------------------------------------ */

static bool config_file_reference_key(struct config_file_reader *r, char *key,
                                      yaml_node_t *value, void *arg)
{
    struct config_file_reference *reference = arg;
    const char *text = config_file_text(r, value, key);
    if (text && strcmp(key, "file") == 0)
        reference->file = text;
    else if (text && strcmp(key, "env") == 0)
        reference->variable = text;
    else if (text && strcmp(key, "optional") == 0)
        reference->is_optional = object_value_boolean(span_text(text)) == 1;
    else if (text)
        return config_file_refuse(r, value, "a reference has the keys file, env and optional");
    return text != NULL;
}

static bool config_file_reference(struct config_file_reader *r, struct config_file_item *item,
                                  const struct object_field *field, const yaml_node_t *n)
{
    struct config_file_reference *reference = arena_zeroed(r->arena, sizeof(*reference));
    reference->field = field;
    reference->next = item->references;
    item->references = reference;
    return config_file_each_pair(r, n, "a reference", config_file_reference_key, reference) &&
           (!reference->file != !reference->variable ||
            config_file_refuse(r, n, "a reference needs either file or env"));
}

static bool config_file_field(struct config_file_reader *r, char *key, yaml_node_t *value,
                              void *arg)
{
    struct config_file_item *item = arg;
    const struct object_kind *kind = item->kind;
    const ProtobufCFieldDescriptor *type = rpc_json_input_field(kind->type, span_text(key));
    const struct object_field *field =
        type ? object_kind_field(kind, span_text(type->name)) : NULL;
    struct object_error error;
    size_t count = 0;
    if (strcmp(key, "name") == 0 && kind->list)
        return (item->name = config_file_text(r, value, key)) != NULL;
    if (!field || (field->flags & OBJECT_READ_ONLY) || item->field_count == kind->field_count)
        return config_file_refuse(r, value, "%s has no field %s that can be set", kind->noun,
                                  key);
    if (value->type == YAML_MAPPING_NODE)
        return config_file_reference(r, item, field, value);
    if (field->flags & (OBJECT_SECRET | OBJECT_PASSWORD))
        return config_file_refuse(r, value, "%s is a secret: use {file: PATH} or {env: NAME}",
                                  key);
    if (type->label != PROTOBUF_C_LABEL_REPEATED && !config_file_text(r, value, key))
        return false;
    char **texts = config_file_list(r, value, key, &count);
    for (size_t i = 0; texts && i < count; i++)
        if (!object_value_parse(item->object, field->name, span_text(texts[i]), r->arena,
                                &error))
            return config_file_refuse(r, value, "%s", error.text);
    item->fields[item->field_count++] = arena_text(r->arena, span_text(field->name));
    return texts != NULL;
}

/* A file of an earlier release still applies. key: whose value the word is; "" for a section.
 */
static const char *config_file_present_word(const char *key, const char *word)
{
    static const struct {
        const char *key, *former, *present;
    } words[] = {
        {"", "enduser", "user"},
        {"mode", "none", "manual"},
        {"fallback_seconds", "never", "manual"},
    };
    for (size_t i = 0; i < COUNT_OF(words); i++)
        if (strcmp(key, words[i].key) == 0 && strcmp(word, words[i].former) == 0)
            return words[i].present;
    return word;
}

static bool config_file_group_key(struct config_file_reader *r, char *key, yaml_node_t *value,
                                  void *arg)
{
    struct config_file_item *item = arg;
    Admin__GroupRequest *group = item->group;
    uint32_t seconds = 0;
    if (strcmp(key, "nodes") == 0)
        return (group->nodes = config_file_list(r, value, key, &group->n_nodes)) != NULL;
    char *text = config_file_text(r, value, key);
    if (!text)
        return false;
    if (strcmp(key, "name") == 0) {
        item->name = group->name = text;
        return true;
    }
    if (strcmp(key, "mode") == 0) {
        for (unsigned i = 1; i < 4; i++)
            if (strcmp(config_file_present_word(key, text), config_file_modes[i]) == 0)
                group->mode = (Admin__GroupMode)i;
        return group->mode ||
               config_file_refuse(r, value, "mode must be balanced, active-standby or manual");
    }
    if (strcmp(key, "ha") == 0) {
        const int is_on = object_value_boolean(span_text(text));
        group->ha =
            is_on ? ADMIN__GROUP_REQUEST__SWITCH__ON : ADMIN__GROUP_REQUEST__SWITCH__OFF;
        return is_on >= 0 || config_file_refuse(r, value, "ha must be true or false");
    }
    if (strcmp(key, "fallback_seconds") != 0)
        return config_file_refuse(r, value, "a group has no key %s", key);
    const bool is_number = decimal_u32(span_text(text), &seconds) == 0 && seconds > 0;
    group->fallback_seconds = is_number ? (int64_t)seconds : -1;
    return is_number || strcmp(config_file_present_word(key, text), "manual") == 0 ||
           config_file_refuse(r, value, "fallback_seconds must be a positive number or manual");
}

/* Prepends an item; config_file_section() restores the order. NULL after an error. */
static struct config_file_item *config_file_add(struct config_file_reader *r,
                                                struct config_file_section *section,
                                                const yaml_node_t *n)
{
    if (++r->item_count > CONFIG_FILE_ITEMS_MAX ||
        arena_size(r->arena) > (size_t)16 * CONFIG_FILE_SIZE_MAX) {
        config_file_refuse(r, n,
                           "the file has more than 100,000 items, or 256 MiB with its aliases");
        return NULL;
    }
    struct config_file_item *item = arena_zeroed(r->arena, sizeof(*item));
    item->line = n->start_mark.line + 1;
    item->kind = section->kind;
    item->next = section->items;
    section->items = item;
    return item;
}

struct config_file_settings {
    struct config_file_section *section;
    struct hashmap *names;
    const char *prefix; /* the keys above a nested setting; NULL at the top */
};

/* Otherwise the mapping has nested settings. */
static bool config_file_is_reference(struct config_file_reader *r, const yaml_node_t *n)
{
    for (const yaml_node_pair_t *pair = n->data.mapping.pairs.start;
         pair < n->data.mapping.pairs.top; pair++) {
        const yaml_node_t *key = config_file_node(r, pair->key);
        const char *text =
            key->type == YAML_SCALAR_NODE ? (const char *)key->data.scalar.value : "";
        if (strcmp(text, "file") == 0 || strcmp(text, "env") == 0 ||
            strcmp(text, "optional") == 0)
            return true;
    }
    return n->data.mapping.pairs.start == n->data.mapping.pairs.top;
}

/* A list is the value's words. NULL after an error. */
static char *config_file_words(struct config_file_reader *r, const yaml_node_t *n,
                               const char *what)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    size_t count = 0;
    char **words = config_file_list(r, n, what, &count);
    for (size_t i = 0; words && i < count && text.size <= CONFIG_FILE_SIZE_MAX; i++)
        strbuf_printf(&text, "%s%s", i ? " " : "", words[i]);
    return words ? arena_text(r->arena, text.size ? strbuf_span(&text) : SPAN("")) : NULL;
}

/* Recurses for nested settings. The limit on the name also ends an alias that contains itself.
 */
static bool config_file_setting(struct config_file_reader *r, char *key, yaml_node_t *value,
                                void *arg)
{
    struct config_file_settings settings = *(struct config_file_settings *)arg;
    CLEANUP(strbuf_done) struct strbuf name = {0};
    strbuf_printf(&name, "%s%s%s", settings.prefix ? settings.prefix : "",
                  settings.prefix ? "." : "", key);
    if (name.size > CONFIG_FILE_NAME_MAX)
        return config_file_refuse(r, value, "the name of a setting is too long");
    if (value->type == YAML_MAPPING_NODE && !config_file_is_reference(r, value)) {
        settings.prefix = name.data;
        return config_file_each_pair(r, value, name.data, config_file_setting, &settings);
    }
    struct config_file_item *item = config_file_add(r, settings.section, value);
    if (!item)
        return false;
    item->name = arena_text(r->arena, setting_history_present_name(strbuf_span(&name)));
    if (hashmap_set(settings.names, span_text(item->name), item))
        return config_file_refuse(r, value, "%s is given twice", item->name);
    if (value->type == YAML_MAPPING_NODE)
        return config_file_reference(r, item, NULL, value);
    return (item->value = config_file_words(r, value, item->name)) != NULL;
}

static bool config_file_item(struct config_file_reader *r, struct config_file_section *section,
                             const yaml_node_t *n, struct hashmap *names)
{
    const struct object_kind *kind = section->kind;
    struct config_file_item *item = config_file_add(r, section, n);
    if (item && kind) {
        item->object = rpc_message_new(r->arena, kind->type);
        item->fields = arena_zeroed(r->arena, 2 * kind->field_count * sizeof(char *));
        item->name = kind->list ? NULL : arena_text(r->arena, SPAN(OBJECT_SINGLETON_NAME));
    } else if (item) {
        item->group = RPC_MESSAGE_NEW(r->arena, admin__group_request);
    }
    if (!item || !config_file_each_pair(r, n, section->name,
                                        kind ? config_file_field : config_file_group_key, item))
        return false;
    if (!item->name || !item->name[0])
        return config_file_refuse(r, n, "this %s has no name", kind ? kind->title : "group");
    return !hashmap_set(names, span_text(object_rules_fold(span_text(item->name), r->arena)),
                        item) ||
           config_file_refuse(r, n, "%s %s is given twice", section->name, item->name);
}

/* ---- Documents -------------------------------------------------------------------------- */

static bool config_file_section(struct config_file_reader *r,
                                struct config_file_section *section, const yaml_node_t *n)
{
    struct hashmap names = {0};
    struct config_file_item *ordered = NULL;
    bool is_good = true;
    if (strcmp(section->name, "settings") == 0)
        is_good = config_file_each_pair(r, n, "settings", config_file_setting,
                                        &(struct config_file_settings){section, &names, NULL});
    else if (section->kind && !section->kind->list)
        is_good = config_file_item(r, section, n, &names);
    else if (n->type != YAML_SEQUENCE_NODE)
        is_good = config_file_is_empty(n) ||
                  config_file_refuse(r, n, "%s must be a list", section->name);
    else
        for (const yaml_node_item_t *id = n->data.sequence.items.start;
             is_good && id < n->data.sequence.items.top; id++)
            is_good = config_file_item(r, section, config_file_node(r, *id), &names);
    hashmap_done(&names);
    for (struct config_file_item *item = section->items, *next = NULL; item; item = next) {
        next = item->next;
        item->next = ordered;
        ordered = item;
    }
    section->items = ordered;
    return is_good;
}

static bool config_file_connection_key(struct config_file_reader *r, char *key,
                                       yaml_node_t *value, void *arg)
{
    struct config_file_cluster *c = arg;
    const struct {
        const char *key, **text;
    } texts[] = {{"domain", &c->domain},
                 {"node", &c->node},
                 {"cert", &c->cert},
                 {"key", &c->key},
                 {"ca", &c->ca}};
    for (size_t i = 0; i < COUNT_OF(texts); i++)
        if (strcmp(key, texts[i].key) == 0)
            return (*texts[i].text = config_file_text(r, value, key)) != NULL;
    return config_file_refuse(r, value, "cluster has the keys domain, node, cert, key and ca");
}

static bool config_file_top_key(struct config_file_reader *r, char *key, yaml_node_t *value,
                                void *arg)
{
    struct config_file_section **last = &((struct config_file_cluster *)arg)->sections;
    const struct object_kind *kind = NULL;
    if (strcmp(key, "cluster") == 0)
        return config_file_each_pair(r, value, key, config_file_connection_key, arg);
    const char *noun = config_file_present_word("", key);
    for (size_t n = 0; object_kind_at(n); n++)
        if (object_kind_at(n)->noun && strcmp(object_kind_at(n)->noun, noun) == 0)
            kind = object_kind_at(n);
    if (!kind && strcmp(key, "settings") != 0 && strcmp(key, "groups") != 0)
        return config_file_refuse(
            r, value, "%s is not cluster, settings, groups or a kind of object", key);
    while (*last)
        last = &(*last)->next;
    *last = arena_zeroed(r->arena, sizeof(**last));
    **last = (struct config_file_section){.name = noun, .kind = kind};
    return config_file_section(r, *last, value);
}

static void config_file_start(yaml_parser_t *parser, struct span text)
{
    if (!yaml_parser_initialize(parser))
        abort();
    yaml_parser_set_input_string(parser, (const unsigned char *)(text.size ? text.ptr : ""),
                                 text.size);
}

/* libyaml's time is quadratic in the nesting depth, so the depth is checked before loading. */
static bool config_file_is_shallow(struct span text, struct strbuf *why)
{
    yaml_parser_t parser;
    yaml_event_t event;
    int depth = 0;
    bool is_end = false;
    config_file_start(&parser, text);
    while (!is_end && depth <= CONFIG_FILE_DEPTH_MAX && yaml_parser_parse(&parser, &event)) {
        depth +=
            event.type == YAML_SEQUENCE_START_EVENT || event.type == YAML_MAPPING_START_EVENT;
        depth -= event.type == YAML_SEQUENCE_END_EVENT || event.type == YAML_MAPPING_END_EVENT;
        is_end = event.type == YAML_STREAM_END_EVENT;
        if (depth > CONFIG_FILE_DEPTH_MAX)
            strbuf_printf(why, "line %zu: it is nested too deeply", event.start_mark.line + 1);
        yaml_event_delete(&event);
    }
    yaml_parser_delete(&parser);
    return depth <= CONFIG_FILE_DEPTH_MAX;
}

int config_file_parse(struct span text, struct arena *arena,
                      struct config_file_cluster **ret_clusters, struct strbuf *why)
{
    struct config_file_reader r = {.arena = arena, .why = why};
    struct config_file_cluster **last = ret_clusters;
    yaml_parser_t parser;
    bool is_good = config_file_is_shallow(text, why), is_end = false;
    *ret_clusters = NULL;
    config_file_start(&parser, text);
    while (is_good && !is_end) {
        is_good = yaml_parser_load(&parser, &r.document);
        if (!is_good) {
            strbuf_printf(why, "line %zu: not valid YAML: %s", parser.problem_mark.line + 1,
                          parser.problem ? parser.problem : "unknown cause");
            break;
        }
        const yaml_node_t *root = yaml_document_get_root_node(&r.document);
        is_end = !root;
        if (root && !config_file_is_empty(root)) {
            *last = arena_zeroed(arena, sizeof(**last));
            is_good = config_file_each_pair(&r, root, "a document", config_file_top_key, *last);
            last = &(*last)->next;
        }
        yaml_document_delete(&r.document);
    }
    yaml_parser_delete(&parser);
    if (is_good && !*ret_clusters)
        strbuf_add_text(why, "line 1: the file is empty");
    return is_good && *ret_clusters ? 0 : ERR_INVALID;
}
