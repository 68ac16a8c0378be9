/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/config/node_yaml.h"

#include <assert.h>
#include <ctype.h>
#include <stdarg.h>
#include <yaml.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"

struct yaml_reader {
    const struct node_yaml *schema;
    const char *file;
    struct span text;
    yaml_parser_t parser;
    struct strbuf *faults;
    size_t fault_count;
    bool is_broken; /* after a syntax error; parsing stops */
    /* By key_index(): set in the file, and in the environment. */
    bool is_seen[NODE_YAML_KEYS_MAX + NODE_YAML_LISTS];
    bool is_overridden[NODE_YAML_KEYS_MAX + NODE_YAML_LISTS];
    char sections[NODE_YAML_KEYS_MAX][NODE_YAML_NAME_MAX];
    size_t section_count;
};

/* ---- Error reporting --------------------------------------------------------------------- */

/* Finds the line with this zero-based number, without its newline. */
static void fault_line(struct yaml_reader *r, size_t number, struct span *ret_line)
{
    struct span rest = r->text;
    for (size_t i = 0; i < number && rest.size > 0; i++)
        rest = span_from(rest, span_index(rest, '\n') + 1);
    *ret_line = span_first(rest, span_index(rest, '\n'));
}

static void fault_caret(struct yaml_reader *r, yaml_mark_t at, size_t width, const char *hint)
{
    struct span line;
    fault_line(r, at.line, &line);
    if (line.size == 0)
        return;
    strbuf_add_text(r->faults, "    ");
    for (size_t i = 0; i < line.size && i < 200; i++) {
        const char c = line.ptr[i];
        if (c == '\t')
            strbuf_add_byte(r->faults, ' ');
        else if (c != '\r')
            strbuf_add_byte(r->faults, (char)((uint8_t)c < ' ' || c == 0x7f ? '?' : c));
    }
    strbuf_printf(r->faults, "\n    %*s^", (int)MIN(at.column, 200), "");
    for (size_t i = 1; i < width && i < 60; i++)
        strbuf_add_byte(r->faults, '~');
    if (hint && hint[0])
        strbuf_printf(r->faults, "   %s", hint);
    strbuf_add_byte(r->faults, '\n');
}

static void fault_at(struct yaml_reader *r, yaml_mark_t at, size_t width, const char *hint,
                     const char *format, ...) __attribute__((format(printf, 5, 6)));

static void fault_at(struct yaml_reader *r, yaml_mark_t at, size_t width, const char *hint,
                     const char *format, ...)
{
    if (r->fault_count++ >= r->schema->faults_max)
        return;
    char what[512];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(what, sizeof(what), format, args);
    va_end(args);
    strbuf_printf(r->faults, "%s:%zu:%zu: %s\n", r->file, at.line + 1, at.column + 1, what);
    fault_caret(r, at, width, hint);
}

static size_t event_width(const yaml_event_t *e)
{
    return e->end_mark.line == e->start_mark.line && e->end_mark.column > e->start_mark.column
               ? e->end_mark.column - e->start_mark.column
               : 1;
}

/* ---- Events --------------------------------------------------------------------------- */

/* Reads the next event, which the caller deletes. Reports a syntax error and returns false. */
static bool reader_next(struct yaml_reader *r, yaml_event_t *ret_event)
{
    if (r->is_broken)
        return false;
    if (yaml_parser_parse(&r->parser, ret_event))
        return true;
    r->is_broken = true;
    fault_at(r, r->parser.problem_mark, 1, NULL, "%s",
             r->parser.problem ? r->parser.problem : "invalid YAML");
    return false;
}

/* Skips the rest of the YAML node that begins with the event `first`. */
static void reader_skip(struct yaml_reader *r, const yaml_event_t *first)
{
    int depth =
        first->type == YAML_MAPPING_START_EVENT || first->type == YAML_SEQUENCE_START_EVENT;
    while (depth > 0) {
        yaml_event_t e;
        if (!reader_next(r, &e))
            return;
        if (e.type == YAML_MAPPING_START_EVENT || e.type == YAML_SEQUENCE_START_EVENT)
            depth++;
        else if (e.type == YAML_MAPPING_END_EVENT || e.type == YAML_SEQUENCE_END_EVENT)
            depth--;
        yaml_event_delete(&e);
    }
}

static struct span scalar_text(const yaml_event_t *e)
{
    return span_of(e->data.scalar.value, e->data.scalar.length);
}

/* ---- Keys ----------------------------------------------------------------------------- */

/* The table's keys come first, then the lists. */
static size_t key_count(const struct yaml_reader *r)
{
    return r->schema->table->key_count + NODE_YAML_LISTS;
}

static const struct node_yaml_list *key_list(const struct yaml_reader *r, size_t index)
{
    const size_t scalars = r->schema->table->key_count;
    return index >= scalars && index < key_count(r) ? &r->schema->lists[index - scalars] : NULL;
}

static const char *key_text(const struct yaml_reader *r, size_t index)
{
    const struct node_yaml_list *list = key_list(r, index);
    return list ? list->key : r->schema->table->keys[index].name;
}

/* Returns key_count() for an unknown name. */
static size_t key_index(const struct yaml_reader *r, const char *name)
{
    size_t index = 0;
    while (index < key_count(r) && strcmp(key_text(r, index), name) != 0)
        index++;
    return index;
}

/* Whether some key of the table lies within this section. */
static bool is_section(const struct yaml_reader *r, const char *path)
{
    const size_t size = strlen(path);
    for (size_t i = 0; i < r->schema->table->key_count; i++) {
        const char *name = r->schema->table->keys[i].name;
        if (strncmp(name, path, size) == 0 && name[size] == '.')
            return true;
    }
    return false;
}

static void report_unknown(struct yaml_reader *r, const char *prefix, const yaml_event_t *key)
{
    /* Candidates for a suggestion: the name components that can follow the prefix. */
    char words[NODE_YAML_KEYS_MAX + NODE_YAML_LISTS][NODE_YAML_NAME_MAX];
    const char *candidates[NODE_YAML_KEYS_MAX + NODE_YAML_LISTS + 1];
    size_t count = 0;
    const size_t size = strlen(prefix);
    for (size_t i = 0; i < key_count(r); i++) {
        const char *name = key_text(r, i);
        if (strncmp(name, prefix, size) != 0)
            continue;
        (void)snprintf(words[count], NODE_YAML_NAME_MAX, "%.*s", (int)strcspn(name + size, "."),
                       name + size);
        candidates[count] = words[count];
        count++;
    }
    candidates[count] = NULL;
    const struct span word = scalar_text(key);
    const char *meant = settings_nearest(word, candidates);
    if (meant)
        fault_at(r, key->start_mark, event_width(key), NULL,
                 "unknown key \"%.*s\", did you mean \"%s\"?", SPAN_ARG(word), meant);
    else
        fault_at(r, key->start_mark, event_width(key), NULL, "unknown key \"%.*s\"",
                 SPAN_ARG(word));
}

/* Marks a key or section as seen. Reports a duplicate and returns false for it. */
static bool note_seen(struct yaml_reader *r, bool *is_seen, const yaml_event_t *key)
{
    if (*is_seen)
        fault_at(r, key->start_mark, event_width(key), NULL, "duplicate key \"%.*s\"",
                 SPAN_ARG(scalar_text(key)));
    const bool is_new = !*is_seen;
    *is_seen = true;
    return is_new;
}

static bool note_section(struct yaml_reader *r, const char *path, const yaml_event_t *key)
{
    bool is_seen = false;
    for (size_t i = 0; i < r->section_count; i++)
        is_seen = is_seen || strcmp(r->sections[i], path) == 0;
    if (!note_seen(r, &is_seen, key))
        return false;
    if (r->section_count < NODE_YAML_KEYS_MAX)
        (void)snprintf(r->sections[r->section_count++], NODE_YAML_NAME_MAX, "%s", path);
    return true;
}

/* ---- Values --------------------------------------------------------------------------- */

static bool is_number_with_leading_zero(const struct settings_key *key, struct span text)
{
    return key->type != SETTINGS_TYPE_TEXT && text.size > 1 && text.ptr[0] == '0' &&
           text.ptr[1] >= '0' && text.ptr[1] <= '9';
}

/* Sets and validates a value. Returns false with the reason. */
static bool value_set(struct yaml_reader *r, const struct settings_key *key, struct span text,
                      struct strbuf *ret_why)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    if (settings_set(r->schema->table, r->schema->values, span_text(key->name), text, &why) <
        0) {
        const char *reason = why.data ? why.data : "is not allowed";
        const size_t named = strlen(key->name);
        if (strncmp(reason, key->name, named) == 0 && strncmp(reason + named, ": ", 2) == 0)
            reason += named + 2; /* do not repeat the key's name */
        strbuf_add_text(ret_why, reason);
        return false;
    }
    char copy[4096];
    (void)snprintf(copy, sizeof(copy), "%.*s", SPAN_ARG(text));
    const char *wrong = r->schema->judge(r->schema->values, key->name, copy);
    if (wrong)
        strbuf_printf(ret_why, "\"%s\" %s", copy, wrong);
    return !wrong;
}

static void read_scalar(struct yaml_reader *r, const struct settings_key *key,
                        const yaml_event_t *e)
{
    const struct span text = scalar_text(e);
    CLEANUP(strbuf_done) struct strbuf why = {0};
    char hint[NODE_YAML_NAME_MAX] = "";
    if (key->standard[0])
        (void)snprintf(hint, sizeof(hint), "default is %s", key->standard);

    if (is_number_with_leading_zero(key, text)) {
        fault_at(r, e->start_mark, event_width(e), "remove the leading zero",
                 "%s: %.*s has a leading zero, which other YAML parsers read as octal",
                 key->name, SPAN_ARG(text));
        return;
    }
    if (text.size == 0) {
        fault_at(r, e->start_mark, 1, hint, "%s: a value is missing", key->name);
        return;
    }
    if (!value_set(r, key, text, &why))
        fault_at(r, e->start_mark, event_width(e), hint, "%s: %s", key->name, why.data);
}

static void read_list(struct yaml_reader *r, const struct node_yaml_list *list)
{
    size_t count = 0;
    yaml_mark_t at = {0};
    for (;;) {
        yaml_event_t e;
        if (!reader_next(r, &e))
            return;
        const yaml_event_type_t type = e.type;
        at = e.start_mark;
        if (type == YAML_SCALAR_EVENT) {
            const char *wrong = list->add_item(r->schema->values, scalar_text(&e));
            if (wrong)
                fault_at(r, e.start_mark, event_width(&e), NULL, "%s: \"%.*s\" %s", list->key,
                         SPAN_ARG(scalar_text(&e)), wrong);
            count++;
        } else if (type != YAML_SEQUENCE_END_EVENT) {
            fault_at(r, e.start_mark, event_width(&e), NULL, "%s: expected a list of scalars",
                     list->key);
            reader_skip(r, &e);
        }
        yaml_event_delete(&e);
        if (type == YAML_SEQUENCE_END_EVENT)
            break;
    }
    if (count == 0)
        fault_at(r, at, 1, NULL, "%s: at least one value is required", list->key);
}

static void read_mapping(struct yaml_reader *r, const char *prefix, int depth);

/* Reads the value of a key: a scalar, the list or a nested mapping. */
static void read_value(struct yaml_reader *r, const char *prefix, const yaml_event_t *key,
                       const yaml_event_t *e, int depth)
{
    char path[NODE_YAML_NAME_MAX];
    (void)snprintf(path, sizeof(path), "%s%.*s", prefix, SPAN_ARG(scalar_text(key)));
    const size_t index = key_index(r, path);
    const struct node_yaml_list *list = key_list(r, index);
    char below[NODE_YAML_NAME_MAX + 1];

    if (e->type == YAML_ALIAS_EVENT) {
        fault_at(r, e->start_mark, event_width(e), NULL, "aliases are not allowed");
    } else if (e->type == YAML_SCALAR_EVENT && e->data.scalar.tag) {
        fault_at(r, e->start_mark, event_width(e), NULL, "tags are not allowed");
    } else if (index < key_count(r) && r->is_overridden[index]) {
        (void)note_seen(r, &r->is_seen[index], key);
        reader_skip(r, e); /* the environment has set this key */
    } else if (list) {
        if (!note_seen(r, &r->is_seen[index], key)) {
            reader_skip(r, e);
        } else if (e->type == YAML_SEQUENCE_START_EVENT) {
            read_list(r, list);
        } else {
            fault_at(r, e->start_mark, event_width(e), "write it as [ … ]",
                     "%s: expected a list", path);
            reader_skip(r, e);
        }
    } else if (index < key_count(r)) {
        if (!note_seen(r, &r->is_seen[index], key) || e->type != YAML_SCALAR_EVENT) {
            if (e->type != YAML_SCALAR_EVENT)
                fault_at(r, e->start_mark, 1, NULL, "%s: expected a single value", path);
            reader_skip(r, e);
        } else {
            read_scalar(r, &r->schema->table->keys[index], e);
        }
    } else if (!is_section(r, path)) {
        report_unknown(r, prefix, key);
        reader_skip(r, e);
    } else if (!note_section(r, path, key) || e->type != YAML_MAPPING_START_EVENT) {
        if (e->type != YAML_MAPPING_START_EVENT)
            fault_at(r, e->start_mark, 1, NULL, "%s: expected a mapping", path);
        reader_skip(r, e);
    } else {
        (void)snprintf(below, sizeof(below), "%s.", path);
        read_mapping(r, below, depth + 1);
    }
}

/* Reads a mapping from after its start event through its end event. */
static void read_mapping(struct yaml_reader *r, const char *prefix, int depth)
{
    assert(depth < NODE_YAML_DEPTH_MAX); /* bounded by the dots in the key names */
    for (;;) {
        yaml_event_t key;
        if (!reader_next(r, &key))
            return;
        if (key.type == YAML_MAPPING_END_EVENT) {
            yaml_event_delete(&key);
            return;
        }
        const bool is_plain =
            key.type == YAML_SCALAR_EVENT && key.data.scalar.length < NODE_YAML_NAME_MAX / 2;
        if (!is_plain) {
            fault_at(r, key.start_mark, 1, NULL, "a key must be a short scalar");
            reader_skip(r, &key);
        }
        yaml_event_t value;
        if (reader_next(r, &value)) {
            if (is_plain)
                read_value(r, prefix, &key, &value, depth);
            else
                reader_skip(r, &value);
            yaml_event_delete(&value);
        }
        yaml_event_delete(&key);
    }
}

static void read_document(struct yaml_reader *r)
{
    bool has_document = false, is_over = false;
    while (!is_over) {
        yaml_event_t e;
        if (!reader_next(r, &e))
            return;
        is_over = e.type == YAML_STREAM_END_EVENT;
        if (e.type == YAML_DOCUMENT_START_EVENT && has_document) {
            fault_at(r, e.start_mark, event_width(&e), NULL,
                     "the file must contain only one YAML document");
            is_over = true;
        } else if (e.type == YAML_DOCUMENT_START_EVENT) {
            has_document = true;
        } else if (e.type == YAML_MAPPING_START_EVENT) {
            read_mapping(r, "", 0);
        } else if (e.type == YAML_SCALAR_EVENT || e.type == YAML_SEQUENCE_START_EVENT) {
            fault_at(r, e.start_mark, event_width(&e), NULL,
                     "the file must be a mapping, such as \"name: n1\"");
            reader_skip(r, &e);
        }
        yaml_event_delete(&e);
    }
}

/* ---- The environment ------------------------------------------------------------------- */

#define VARIABLE_PREFIX     "PRESENCED_NODE_"
#define VARIABLE_SEPARATORS ", \t\r\n"

static bool variable_is_for(struct span name, const char *key)
{
    if (name.size != strlen(key))
        return false;
    for (size_t i = 0; i < name.size; i++)
        if (name.ptr[i] != (key[i] == '.' ? '_' : toupper((unsigned char)key[i])))
            return false;
    return true;
}

static void variable_add_items(struct yaml_reader *r, const struct node_yaml_list *list,
                               const char *value, struct strbuf *ret_why)
{
    for (value += strspn(value, VARIABLE_SEPARATORS); *value;
         value += strspn(value, VARIABLE_SEPARATORS)) {
        const struct span item = span_of(value, strcspn(value, VARIABLE_SEPARATORS));
        const char *wrong = list->add_item(r->schema->values, item);
        if (wrong && ret_why->size == 0)
            strbuf_printf(ret_why, "\"%.*s\" %s", SPAN_ARG(item), wrong);
        value += item.size;
    }
}

static void read_variable(struct yaml_reader *r, const char *entry)
{
    const char *equals = strchr(entry, '=');
    if (!span_has_prefix(span_text(entry), SPAN(VARIABLE_PREFIX)) || !equals || !equals[1])
        return;
    const struct span variable = span_of(entry, (size_t)(equals - entry));
    const struct span name = span_from(variable, strlen(VARIABLE_PREFIX));
    /* Kubernetes sets these for a service named presenced-node. */
    if (span_has_prefix(name, SPAN("SERVICE_")) || span_has_prefix(name, SPAN("PORT")))
        return;
    CLEANUP(strbuf_done) struct strbuf why = {0};
    size_t index = 0;
    while (index < key_count(r) && !variable_is_for(name, key_text(r, index)))
        index++;
    if (index == key_count(r))
        strbuf_add_text(&why, "the node file has no such key");
    else if (key_list(r, index))
        variable_add_items(r, key_list(r, index), equals + 1, &why);
    else
        (void)value_set(r, &r->schema->table->keys[index], span_text(equals + 1), &why);
    if (index < key_count(r))
        r->is_overridden[index] = true;
    if (why.size > 0 && r->fault_count++ < r->schema->faults_max)
        strbuf_printf(r->faults, "environment: %.*s: %s\n", SPAN_ARG(variable), why.data);
}

static void report_missing(struct yaml_reader *r)
{
    for (size_t i = 0; r->schema->required[i]; i++) {
        const char *name = r->schema->required[i];
        const size_t index = key_index(r, name);
        if (r->is_seen[index] || r->is_overridden[index] ||
            r->fault_count++ >= r->schema->faults_max)
            continue;
        strbuf_printf(r->faults, "%s:1:1: the key \"%s\" is missing\n", r->file, name);
    }
}

int node_yaml_read(const struct node_yaml *schema, const char *file, struct span text,
                   struct strbuf *ret_faults)
{
    assert(schema->table->key_count <= NODE_YAML_KEYS_MAX);
    struct yaml_reader r = {.schema = schema, .file = file, .text = text, .faults = ret_faults};
    if (!yaml_parser_initialize(&r.parser))
        abort(); /* out of memory */
    yaml_parser_set_input_string(&r.parser, (const uint8_t *)text.ptr, text.size);
    for (char *const *entry = schema->environment; entry && *entry; entry++)
        read_variable(&r, *entry);
    read_document(&r);
    yaml_parser_delete(&r.parser);
    if (!r.is_broken)
        report_missing(&r);
    if (r.fault_count > schema->faults_max)
        strbuf_printf(ret_faults, "%s: and %zu more errors\n", file,
                      r.fault_count - schema->faults_max);
    return r.fault_count ? ERR_INVALID : 0;
}
