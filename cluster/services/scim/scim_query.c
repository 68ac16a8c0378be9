/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/scim/scim_query.h"

#include "base/util/decimal.h"
#include "cluster/services/directory/directory_index.h"
#include "cluster/services/scim/scim_group.h"
#include "cluster/services/scim/scim_user.h"
#include "proto/scim/scim_discovery.h"
#include "replication/read/read_object.h"

/* They keep one request from holding up the admin loop. */
enum {
    QUERY_SCAN_MAX = 20000,     /* resources that a filter examines */
    QUERY_MEMBERS_MAX = 100000, /* after reading so many, a page ends and a filter fails */
};

struct query {
    struct scim_request *request;
    const struct scim_filter *filter; /* may be NULL */
    size_t start, max;                /* the first resource has the index 1 */
    size_t total, scanned;
    json_t *page;
};

/* A negative number counts as 0. */
static bool query_number(struct scim_request *r, const json_t *parameters, const char *name,
                         size_t *number)
{
    const json_t *value = scim_value_find(parameters, name);
    const struct span text = span_text(json_string_value(value));
    const bool is_negative = span_has_prefix(text, SPAN("-"));
    uint32_t parsed = 0;

    if (json_is_integer(value))
        *number = (size_t)MIN(MAX(json_integer_value(value), 0), UINT32_MAX);
    else if (decimal_u32(span_from(text, is_negative), &parsed) == 0)
        *number = is_negative ? 0 : parsed;
    else if (value && !json_is_null(value))
        return scim_error_set(&r->error, 400, "invalidValue", "%s must be an integer", name);
    return true;
}

static bool query_matches(struct query *q, struct span key)
{
    struct scim_request *r = q->request;

    if (++q->scanned > QUERY_SCAN_MAX || r->member_count > QUERY_MEMBERS_MAX)
        return scim_error_set(&r->error, 400, "tooMany",
                              "the filter examines too many resources; use eq with id, "
                              "externalId, a name, emails or a group's displayName");
    json_auto_t *resource = r->type->read(r, key, scim_filter_reads(q->filter, "members"));
    return resource && scim_filter_matches(q->filter, resource);
}

static void query_visit(struct query *q, struct span key)
{
    struct scim_request *r = q->request;
    const struct scim_schema *schema = r->type->schema;

    if ((q->filter && !query_matches(q, key)) || ++q->total < q->start ||
        json_array_size(q->page) == q->max ||
        (json_array_size(q->page) > 0 && r->member_count > QUERY_MEMBERS_MAX))
        return;
    json_t *resource =
        r->type->read(r, key, scim_value_selects(schema, r->selection, "members"));
    if (!resource)
        return;
    scim_value_select(schema, r->selection, resource);
    (void)json_array_append_new(q->page, resource);
}

/* Finds the source's users in the directory index. Returns false if that cannot narrow the
 * filter. */
static bool query_visit_users(struct query *q)
{
    struct scim_request *r = q->request;
    bool is_prefix = false;
    const char *text = q->filter ? scim_filter_required_text(q->filter, &is_prefix) : NULL;
    struct directory_index_query query = {.without = DIRECTORY_INDEX_REMOTE,
                                          .start = text ? 0 : MAX(q->start, 1) - 1,
                                          .max = text ? QUERY_SCAN_MAX + 1 : q->max};
    struct directory_index_result found;

    if (q->filter && !text)
        return false;
    directory_terms_want_value(query.clauses, DIRECTORY_TERMS_SCIM_SOURCE,
                               span_text(r->source->uuid), true, &r->arena);
    if (text)
        directory_terms_want_value(query.clauses, DIRECTORY_TERMS_SCIM_VALUE, span_text(text),
                                   !is_prefix, &r->arena);
    const int rc = directory_index_search(r->view, &query, &r->arena, &found);
    if (rc < 0)
        (void)scim_request_fail_store(r, rc);
    q->total = query.start; /* users are the first type */
    for (size_t i = 0; i < found.count && !r->error.status; i++)
        query_visit(q, found.addresses[i]);
    if (!text)
        q->total = found.total;
    return true;
}

static void query_visit_type(struct query *q)
{
    struct scim_request *r = q->request;
    const struct scim_request_type *type = r->type;
    const char *id = q->filter ? scim_filter_required(q->filter, "id") : NULL;
    const char *key = id ? type->find(r, id) : r->source->uuid;
    const uint32_t index =
        protobuf_c_message_descriptor_get_field_by_name(type->kind->type, type->keys_field)->id;
    int rc = 0;

    if (id) {
        if (key)
            query_visit(q, span_text(key));
        return;
    }
    for (const char *const *name = type->indexed; q->filter && *name; name++) {
        const char *value = scim_filter_required(q->filter, *name);
        key = value ? scim_request_key(r, *name, value) : key;
    }
    if (type == &scim_user_type && key == r->source->uuid && query_visit_users(q))
        return;
    READ_EACH (read_object_indexed, it, r->view, type->kind->id, index, span_text(key), &rc) {
        query_visit(q, it.key);
        if (r->error.status)
            break;
    }
    if (rc < 0)
        (void)scim_request_fail_store(r, rc);
}

/* A search of all types leaves out the one that lacks the filter's attributes. */
static void query_visit_types(struct query *q, const json_t *filter)
{
    const struct scim_request_type *const types[] = {&scim_user_type, &scim_group_type};
    struct scim_request *r = q->request;
    const struct scim_request_type *only = r->type;
    struct scim_error refusal = {0};
    bool has_type = false;

    for (size_t i = 0; i < COUNT_OF(types) && !r->error.status; i++) {
        if (only && only != types[i])
            continue;
        r->type = types[i];
        q->filter =
            filter ? scim_filter_parse(r->type->schema, span_text(json_string_value(filter)),
                                       &r->arena, &refusal)
                   : NULL;
        if (filter && !q->filter)
            continue;
        has_type = true;
        query_visit_type(q);
    }
    if (!has_type)
        r->error = refusal;
}

void scim_query_run(struct scim_request *r, const json_t *parameters)
{
    struct query q = {.request = r, .max = SCIM_DISCOVERY_PAGE_MAX, .page = json_array()};
    const json_t *filter = scim_value_find(parameters, "filter");

    if (query_number(r, parameters, "startIndex", &q.start) &&
        query_number(r, parameters, "count", &q.max)) {
        q.max = MIN(q.max, SCIM_DISCOVERY_PAGE_MAX);
        query_visit_types(&q, json_is_null(filter) ? NULL : filter);
    }
    r->reply = scim_discovery_list(q.page, q.total, MAX(q.start, 1));
    scim_request_end(r, 200);
}
