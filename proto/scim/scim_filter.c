/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/scim/scim_filter.h"

#include <strings.h>

#include "proto/json/json_document.h"

enum filter_op {
    FILTER_EQ,
    FILTER_NE,
    FILTER_CO,
    FILTER_SW,
    FILTER_EW,
    FILTER_GT,
    FILTER_GE,
    FILTER_LT,
    FILTER_LE,
    FILTER_PR,
    FILTER_HAS, /* one value of the attribute matches `left` */
    FILTER_AND,
    FILTER_OR,
    FILTER_NOT,
};

static const char *const filter_words[] = {"eq", "ne", "co", "sw", "ew",
                                           "gt", "ge", "lt", "le", "pr"};

struct scim_filter {
    enum filter_op op;
    struct scim_schema_path path;
    const char *value; /* a boolean is "true" or "false" */
    const struct scim_filter *left, *right;
};

/* ---- Parsing ---------------------------------------------------------------------------- */

struct filter_parser {
    const struct scim_schema *schema;
    const struct scim_schema_attribute *parent; /* inside its brackets; or NULL */
    struct span rest;
    size_t term_count;
    struct arena *arena;
    const char *error_type;
    struct scim_error *error;
};

static const struct scim_filter *filter_fail(struct filter_parser *p, const char *why,
                                             struct span where)
{
    (void)scim_error_set(p->error, 400, p->error_type, "%s at \"%.*s\"", why,
                         SPAN_ARG(span_first(where, 100)));
    return NULL;
}

static const struct scim_filter *filter_new(struct filter_parser *p, struct scim_filter filter)
{
    struct scim_filter *copy = arena_zeroed(p->arena, sizeof(*copy));
    *copy = filter;
    return copy;
}

/* The next word, bracket or quoted text; empty at the end. */
static struct span filter_peek(struct filter_parser *p)
{
    while (span_has_prefix(p->rest, SPAN(" ")))
        p->rest = span_from(p->rest, 1);
    const struct span rest = p->rest;
    size_t size = 0;

    if (span_has_prefix(rest, SPAN("\""))) {
        for (size = 1; size < rest.size && rest.ptr[size] != '"'; size++)
            size += rest.ptr[size] == '\\';
        return span_first(rest, size + 1);
    }
    while (size < rest.size && !strchr(" ()[]\"", rest.ptr[size]))
        size++;
    return span_first(rest, MAX(size, 1));
}

static struct span filter_next(struct filter_parser *p)
{
    const struct span token = filter_peek(p);
    p->rest = span_from(p->rest, token.size);
    return token;
}

static bool filter_take(struct filter_parser *p, const char *word)
{
    return scim_schema_is_name(filter_peek(p), word) && filter_next(p).size > 0;
}

static bool filter_read_path(struct filter_parser *p, struct scim_schema_path *ret_path)
{
    const struct span name = filter_next(p);

    *ret_path = (struct scim_schema_path){
        .at = {p->parent ? scim_schema_find(p->parent->parts, name) : NULL}, .count = 1};
    return (p->parent ? ret_path->at[0] != NULL
                      : scim_schema_resolve(p->schema, name, ret_path)) ||
           filter_fail(p, "there is no such attribute", name);
}

/* NULL if the token is no value. */
static const char *filter_value(struct filter_parser *p, struct span token)
{
    if (token.size == 0 || strchr("()[]", token.ptr[0]))
        return NULL;
    if (token.ptr[0] != '"')
        return arena_text(p->arena, token);
    json_auto_t *text = json_document_parse(token, JSON_DECODE_ANY, NULL);
    return arena_text(p->arena, span_text(json_string_value(text)));
}

/* Reads the operator and the value. */
static const struct scim_filter *filter_read_comparison(struct filter_parser *p,
                                                        struct scim_schema_path path)
{
    struct scim_filter f = {.path = path};
    const struct span start = p->rest;

    while (f.op <= FILTER_PR && !filter_take(p, filter_words[f.op]))
        f.op++;
    if (f.op > FILTER_PR)
        return filter_fail(p, "an operator is expected", start);
    if (f.op == FILTER_PR)
        return filter_new(p, f);
    if (f.op <= FILTER_NE && filter_take(p, "null")) {
        const struct scim_filter *present =
            filter_new(p, (struct scim_filter){.op = FILTER_PR, .path = path});
        return f.op == FILTER_NE
                   ? present
                   : filter_new(p, (struct scim_filter){.op = FILTER_NOT, .left = present});
    }
    const struct scim_schema_attribute *last = scim_schema_last(&path);
    if (last->parts)
        last = f.path.at[f.path.count++] = scim_schema_find(last->parts, SPAN("value"));
    if (!last || ((last->flags & SCIM_SCHEMA_BOOLEAN) && f.op > FILTER_NE))
        return filter_fail(p, "the attribute cannot be compared in this way", start);
    f.value = filter_value(p, filter_next(p));
    return f.value ? filter_new(p, f) : filter_fail(p, "a value is expected", start);
}

/* NOLINTBEGIN(misc-no-recursion): a filter has at most SCIM_FILTER_TERMS_MAX terms */
static const struct scim_filter *filter_read_list(struct filter_parser *p, enum filter_op op);

static const struct scim_filter *filter_read_until(struct filter_parser *p, const char *end)
{
    const struct scim_filter *f = filter_read_list(p, FILTER_OR);
    return !f || filter_take(p, end) ? f : filter_fail(p, "a bracket is not closed", p->rest);
}

/* Reads "FILTER]" or "FILTER].PART" after the target's path and "[". */
static bool filter_read_brackets(struct filter_parser *p, struct scim_filter_target *target)
{
    const struct scim_schema_attribute *parent = scim_schema_last(&target->path);

    if (!(parent->flags & SCIM_SCHEMA_MULTI))
        return filter_fail(p, "only a multi-valued attribute has brackets", p->rest);
    p->parent = parent;
    target->filter = filter_read_until(p, "]");
    p->parent = NULL;
    if (!target->filter || !span_has_prefix(p->rest, SPAN(".")))
        return target->filter != NULL;
    const struct span name = span_from(filter_next(p), 1);
    target->part = scim_schema_find(parent->parts, name);
    return target->part || filter_fail(p, "there is no such attribute", name);
}

static const struct scim_filter *filter_join(struct filter_parser *p, enum filter_op op,
                                             const struct scim_filter *left,
                                             const struct scim_filter *right)
{
    return right ? filter_new(p, (struct scim_filter){.op = op, .left = left, .right = right})
                 : NULL;
}

static const struct scim_filter *filter_read_term(struct filter_parser *p)
{
    struct scim_filter_target target = {0};

    if (++p->term_count > SCIM_FILTER_TERMS_MAX)
        return filter_fail(p, "the filter has more than 32 terms", p->rest);
    const bool is_negated = filter_take(p, "not");
    if (filter_take(p, "(")) {
        const struct scim_filter *f = filter_read_until(p, ")");
        return f && is_negated
                   ? filter_new(p, (struct scim_filter){.op = FILTER_NOT, .left = f})
                   : f;
    }
    if (is_negated)
        return filter_fail(p, "a parenthesis is expected", p->rest);
    if (!filter_read_path(p, &target.path))
        return NULL;
    if (!filter_take(p, "["))
        return filter_read_comparison(p, target.path);
    if (!filter_read_brackets(p, &target))
        return NULL;
    struct scim_filter has = {.op = FILTER_HAS, .path = target.path, .left = target.filter};
    if (target.part)
        has.left =
            filter_join(p, FILTER_AND, target.filter,
                        filter_read_comparison(p, (struct scim_schema_path){{target.part}, 1}));
    return has.left ? filter_new(p, has) : NULL;
}

/* Reads terms with "and" between them, or such lists with "or" between them. */
static const struct scim_filter *filter_read_list(struct filter_parser *p, enum filter_op op)
{
    const struct scim_filter *f =
        op == FILTER_OR ? filter_read_list(p, FILTER_AND) : filter_read_term(p);

    return f && filter_take(p, op == FILTER_OR ? "or" : "and")
               ? filter_join(p, op, f, filter_read_list(p, op))
               : f;
}
/* NOLINTEND(misc-no-recursion) */

static bool filter_check_size(struct filter_parser *p)
{
    return p->rest.size <= SCIM_FILTER_SIZE_MAX ||
           filter_fail(p, "more than 2,048 bytes begin", p->rest);
}

static bool filter_check_end(struct filter_parser *p)
{
    return filter_peek(p).size == 0 || filter_fail(p, "the end is expected", p->rest);
}

const struct scim_filter *scim_filter_parse(const struct scim_schema *schema, struct span text,
                                            struct arena *arena, struct scim_error *error)
{
    struct filter_parser p = {schema, NULL, text, 0, arena, "invalidFilter", error};
    const struct scim_filter *f =
        filter_check_size(&p) ? filter_read_list(&p, FILTER_OR) : NULL;

    return f && filter_check_end(&p) ? f : NULL;
}

bool scim_filter_parse_target(const struct scim_schema *schema, struct span text,
                              struct arena *arena, struct scim_filter_target *ret_target,
                              struct scim_error *error)
{
    struct filter_parser p = {schema, NULL, text, 0, arena, "invalidPath", error};
    struct scim_schema_path *path = &ret_target->path;

    *ret_target = (struct scim_filter_target){0};
    if (!filter_check_size(&p) || !filter_read_path(&p, path) ||
        (filter_take(&p, "[") && !filter_read_brackets(&p, ret_target)))
        return false;
    if (path->count > 1 && (path->at[0]->flags & SCIM_SCHEMA_MULTI))
        ret_target->part = path->at[--path->count];
    return filter_check_end(&p);
}

/* ---- Matching --------------------------------------------------------------------------- */

static bool filter_compare(const struct scim_filter *f, const json_t *value)
{
    const bool is_exact = scim_schema_last(&f->path)->flags & SCIM_SCHEMA_EXACT;
    int (*const compare)(const char *, const char *, size_t) = is_exact ? strncmp : strncasecmp;
    const char *text = json_is_string(value) ? json_string_value(value)
                       : json_is_true(value) ? "true"
                                             : "false";
    const size_t size = strlen(text), wanted = strlen(f->value);
    const int order = compare(text, f->value, wanted + 1);

    switch (f->op) {
    case FILTER_CO:
        return (is_exact ? strstr(text, f->value) : strcasestr(text, f->value)) != NULL;
    case FILTER_SW:
        return compare(text, f->value, wanted) == 0;
    case FILTER_EW:
        return size >= wanted && compare(text + size - wanted, f->value, wanted) == 0;
    case FILTER_GT:
        return order > 0;
    case FILTER_GE:
        return order >= 0;
    case FILTER_LT:
        return order < 0;
    case FILTER_LE:
        return order <= 0;
    default: /* FILTER_NE is negated later */
        return order == 0;
    }
}

/* NOLINTBEGIN(misc-no-recursion): a filter has at most SCIM_FILTER_TERMS_MAX terms */
/* Whether any value at the rest of the path, from its nth attribute, meets the condition. */
static bool filter_has_any(const struct scim_filter *f, const json_t *value, size_t n)
{
    for (size_t i = 0; i < json_array_size(value); i++)
        if (filter_has_any(f, json_array_get(value, i), n))
            return true;
    if (!value || json_is_array(value))
        return false;
    if (n < f->path.count)
        return filter_has_any(f, json_object_get(value, f->path.at[n]->name), n + 1);
    if (f->op == FILTER_HAS)
        return scim_filter_matches(f->left, value);
    return f->op == FILTER_PR || filter_compare(f, value);
}

bool scim_filter_matches(const struct scim_filter *filter, const json_t *object)
{
    switch (filter->op) {
    case FILTER_AND:
        return scim_filter_matches(filter->left, object) &&
               scim_filter_matches(filter->right, object);
    case FILTER_OR:
        return scim_filter_matches(filter->left, object) ||
               scim_filter_matches(filter->right, object);
    case FILTER_NOT:
        return !scim_filter_matches(filter->left, object);
    default:
        return filter_has_any(filter, object, 0) != (filter->op == FILTER_NE);
    }
}

const char *scim_filter_required(const struct scim_filter *filter, const char *name)
{
    if (filter->op == FILTER_AND) {
        const char *text = scim_filter_required(filter->left, name);
        return text ? text : scim_filter_required(filter->right, name);
    }
    if (filter->path.count == 0 || strcmp(filter->path.at[0]->name, name) != 0)
        return NULL;
    if (filter->op == FILTER_HAS)
        return scim_filter_required(filter->left, "value");
    return filter->op == FILTER_EQ &&
                   (filter->path.count == 1 || strcmp(filter->path.at[1]->name, "value") == 0)
               ? filter->value
               : NULL;
}

const char *scim_filter_required_text(const struct scim_filter *filter, bool *ret_is_prefix)
{
    if (filter->op == FILTER_AND) {
        const char *text = scim_filter_required_text(filter->left, ret_is_prefix);
        return text ? text : scim_filter_required_text(filter->right, ret_is_prefix);
    }
    if ((filter->op != FILTER_EQ && filter->op != FILTER_SW) || !filter->value[0] ||
        scim_schema_last(&filter->path)->parts)
        return NULL;
    for (size_t i = 0; i < filter->path.count; i++)
        if (filter->path.at[i]->flags &
            (SCIM_SCHEMA_BOOLEAN | SCIM_SCHEMA_MULTI | SCIM_SCHEMA_READ_ONLY))
            return NULL;
    *ret_is_prefix = filter->op == FILTER_SW;
    return filter->value;
}

bool scim_filter_reads(const struct scim_filter *filter, const char *name)
{
    if (filter->path.count > 0)
        return strcmp(filter->path.at[0]->name, name) == 0;
    return scim_filter_reads(filter->left, name) ||
           (filter->right && scim_filter_reads(filter->right, name));
}

size_t scim_filter_cost(const struct scim_filter *filter)
{
    if (!filter->left)
        return 1;
    return scim_filter_cost(filter->left) +
           (filter->right ? scim_filter_cost(filter->right) : 0);
}
/* NOLINTEND(misc-no-recursion) */
