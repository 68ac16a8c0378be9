/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/http/rest_openapi.h"

#include <jansson.h>
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "proto/json/json_document.h"
#include "proto/rpc/object/object_kind.h"
#include "proto/rpc/rpc_api.h"
#include "proto/rpc/rpc_json_input.h"

static void rest_openapi_set(json_t *object, const char *key, json_t *value)
{
    (void)json_object_set_new(object, key, value);
}

static const char *rest_openapi_role_exception(const struct rpc_method *method)
{
    if (method->role == RPC_ROLE_SENDER)
        return ", or at least helpdesk";
    if (method->role == RPC_ROLE_COMPLIANCE)
        return " or admin";
    if (method->is_for_compliance)
        return ", or compliance";
    return method->reads_messages ? ", but not helpdesk" : "";
}

static void rest_openapi_describe_role(json_t *operation, const struct rpc_method *method)
{
    const char *text = json_string_value(json_object_get(operation, "description"));
    const char *exception = rest_openapi_role_exception(method);
    json_t *roles = json_array();

    for (enum rpc_role role = RPC_ROLE_VIEWER; role < RPC_ROLE_COUNT; role++)
        if (rpc_table_allows(method, role))
            (void)json_array_append_new(roles, json_string(rpc_table_role_name(role)));
    rest_openapi_set(operation, "x-user-roles", roles);
    rest_openapi_set(operation, "x-role", json_string(rpc_table_role_name(method->role)));
    rest_openapi_set(operation, "description",
                     json_sprintf("%s%sRole: %s%s.", text, text[0] ? "\n\n" : "",
                                  rpc_table_role_name(method->role), exception));
    if (method->role == RPC_ROLE_SENDER)
        rest_openapi_set(operation, "x-other-role",
                         json_string(rpc_table_role_name(RPC_ROLE_HELPDESK)));
    if (method->reads_messages)
        rest_openapi_set(operation, "x-reads-messages", json_true());
    if (method->role == RPC_ROLE_ANYONE)
        rest_openapi_set(operation, "security", json_array());
}

/* The name, and the fields that are required and have no default. */
static void rest_openapi_require(json_t *operation, json_t *schema)
{
    json_t *body = json_object_get(operation, "requestBody");
    json_t *media = json_object_get(json_object_get(body, "content"), "application/json");
    json_t *properties = json_object_get(schema, "properties"), *names = json_array();
    for (void *at = json_object_iter(properties); at;
         at = json_object_iter_next(properties, at)) {
        const json_t *field = json_object_iter_value(at);
        if (strcmp(json_object_iter_key(at), "name") == 0 ||
            (json_object_get(field, "x-required") && !json_object_get(field, "default")))
            (void)json_array_append_new(names, json_string(json_object_iter_key(at)));
    }
    rest_openapi_set(json_object_get(media, "schema"), "required", names);
    rest_openapi_set(body, "required", json_true());
}

/* Gives a change of an object a schema without defaults. Generated clients send the default of
 * each field that their caller has not set. */
static void rest_openapi_omit_defaults(json_t *operation, json_t *schemas)
{
    CLEANUP(strbuf_done) struct strbuf target = {0};
    json_t *content = json_object_get(json_object_get(operation, "requestBody"), "content");
    json_t *body = json_object_get(json_object_get(content, "application/json"), "schema");
    const char *former = json_string_value(json_object_get(body, "$ref"));
    const json_t *whole = former ? json_object_get(schemas, strrchr(former, '/') + 1) : NULL;
    if (!whole || !json_object_get(whole, "x-kind"))
        return;
    json_t *schema = json_deep_copy(whole), *properties = json_object_get(schema, "properties");
    for (void *at = json_object_iter(properties); at;
         at = json_object_iter_next(properties, at)) {
        (void)json_object_del(json_object_iter_value(at), "default");
        (void)json_object_del(json_object_iter_value(at), "x-required");
    }
    (void)json_object_del(schema, "x-kind");
    rest_openapi_set(schema, "x-update-of", json_string(strrchr(former, '/') + 1));
    strbuf_printf(&target, "%sUpdate", former);
    rest_openapi_set(schemas, strrchr(target.data, '/') + 1, schema);
    rest_openapi_set(body, "$ref", json_string(target.data));
}

/* For the methods of object.proto. */
static void rest_openapi_summarize(json_t *operation, json_t *schemas,
                                   const struct object_kind *kind, const char *method)
{
    static const struct {
        const char *method, *verb, *rest;
    } forms[] = {{"Create", "Creates", ""},
                 {"Get", "Returns", ""},
                 {"List", "Lists", ""},
                 {"Update", "Changes the given fields of", ""},
                 {"Delete", "Removes", ", unless another object refers to it"}};
    const bool is_list = strcmp(method, "List") == 0;
    const bool has_vowel = strchr("aeioAEIO", kind->title[0]) || strstr(kind->title, "LDAP");
    const char *article = is_list || !kind->list ? "the" : has_vowel ? "an" : "a";
    const int stem = (int)strlen(kind->title) - 1;
    const char last[] = {kind->title[stem], is_list ? 's' : '\0', '\0'};
    const bool has_ies = is_list && last[0] == 'y' && !strchr("aeou", kind->title[stem - 1]);
    for (size_t i = 0; i < COUNT_OF(forms); i++)
        if (strcmp(method, forms[i].method) == 0)
            rest_openapi_set(operation, "summary",
                             json_sprintf("%s %s %.*s%s%s.", forms[i].verb, article, stem,
                                          kind->title, has_ies ? "ies" : last, forms[i].rest));
    if (strcmp(method, "Create") == 0)
        rest_openapi_require(operation, json_object_get(schemas, kind->type->short_name));
}

static void rest_openapi_add_operation(json_t *operation, json_t *schemas,
                                       const struct rpc_table *table)
{
    const char *path = json_string_value(json_object_get(operation, "x-grpc-method"));
    const char *service =
        json_string_value(json_array_get(json_object_get(operation, "tags"), 0));
    const struct rpc_method *method = rpc_table_find(table, span_text(path));
    if (method)
        rest_openapi_describe_role(operation, method);
    if (strcmp(strrchr(path, '/'), "/Create") != 0)
        rest_openapi_omit_defaults(operation, schemas);
    for (size_t n = 0; object_kind_at(n); n++)
        if (object_kind_at(n)->noun && strcmp(object_kind_at(n)->service, service) == 0)
            rest_openapi_summarize(operation, schemas, object_kind_at(n),
                                   strrchr(path, '/') + 1);
}

static void rest_openapi_add_operations(json_t *paths, json_t *schemas,
                                        const struct rpc_table *table)
{
    for (void *at = json_object_iter(paths); at; at = json_object_iter_next(paths, at)) {
        json_t *verbs = json_object_iter_value(at);
        for (void *v = json_object_iter(verbs); v; v = json_object_iter_next(verbs, v))
            rest_openapi_add_operation(json_object_iter_value(v), schemas, table);
    }
}

/* "/v1/domains": the route of List, or of a singleton's Get. */
static json_t *rest_openapi_collection(const struct object_kind *kind)
{
    CLEANUP(strbuf_done) struct strbuf method = {0};
    strbuf_printf(&method, "/presenced.admin.v1.%s/%s", kind->service,
                  kind->list ? "List" : "Get");
    for (size_t i = 0; i < rpc_api.route_count; i++)
        if (strcmp(rpc_api.routes[i].method, method.data) == 0)
            return json_string(rpc_api.routes[i].path);
    return json_null();
}

static json_t *rest_openapi_choices(const struct object_field *field)
{
    json_t *choices = json_array();
    for (struct span rest = span_text(field->choices); rest.size;) {
        const struct span choice = span_first(rest, span_index(rest, '|'));
        (void)json_array_append_new(choices, json_stringn(choice.ptr, choice.size));
        rest = span_from(rest, choice.size + 1);
    }
    return choices;
}

static json_t *rest_openapi_default(const struct object_field *field, ProtobufCType type)
{
    if (type == PROTOBUF_C_TYPE_BOOL)
        return json_boolean(strcmp(field->fallback, "true") == 0);
    return type == PROTOBUF_C_TYPE_UINT32 ? json_integer(strtoll(field->fallback, NULL, 10))
                                          : json_string(field->fallback);
}

/* Limits are OpenAPI extensions, because responses have empty values for unset fields, which
 * would violate standard constraints. */
static void rest_openapi_add_rules(json_t *schema, const struct object_field *field,
                                   const ProtobufCFieldDescriptor *descriptor)
{
    static const struct {
        unsigned flags;
        const char *key;
    } marks[] = {{OBJECT_REQUIRED, "x-required"},
                 {OBJECT_SECRET | OBJECT_PASSWORD, "x-secret"},
                 {OBJECT_SECRET | OBJECT_PASSWORD | OBJECT_INPUT_ONLY, "writeOnly"},
                 {OBJECT_READ_ONLY, "readOnly"},
                 {OBJECT_CREATE_ONLY, "x-create-only"},
                 {OBJECT_COLUMN, "x-column"},
                 {OBJECT_FILE, "x-multiline"},
                 {OBJECT_TIME, "x-time"}};
    const struct object_kind *other = field->refers ? object_kind_by_id(field->refers) : NULL;
    const bool is_list = descriptor->label == PROTOBUF_C_LABEL_REPEATED;
    for (size_t i = 0; i < COUNT_OF(marks); i++)
        if (field->flags & marks[i].flags)
            rest_openapi_set(schema, marks[i].key, json_true());
    if (field->format == OBJECT_FORMAT_IMAGE)
        rest_openapi_set(schema, "x-image", json_true());
    if (field->help)
        rest_openapi_set(schema, "description", json_string(field->help));
    if (field->choices)
        rest_openapi_set(schema, "x-choices", rest_openapi_choices(field));
    if (field->fallback) {
        json_t *value = rest_openapi_default(field, descriptor->type);
        rest_openapi_set(schema, "default", is_list ? json_pack("[o]", value) : value);
    }
    if (field->min)
        rest_openapi_set(schema, "x-min", json_integer((json_int_t)field->min));
    if (field->max)
        rest_openapi_set(schema, "x-max", json_integer((json_int_t)field->max));
    if (other && other->noun)
        rest_openapi_set(schema, "x-refers", rest_openapi_collection(other));
}

/* The title of a field's section, or NULL if the kind's form has none. */
static const char *rest_openapi_section(const struct object_kind *kind,
                                        const struct object_field *field)
{
    while (!field->section && field > kind->fields)
        field--;
    return field->section;
}

static json_t *rest_openapi_clusters(const struct object_kind *kind)
{
    if (kind->clusters == OBJECT_ON_ALL)
        return json_pack("[ss]", "central", "telephony");
    return json_pack("[s]", kind->clusters == OBJECT_ON_CENTRAL ? "central" : "telephony");
}

static void rest_openapi_add_place(json_t *schema, const struct object_kind *kind,
                                   const struct object_field *field)
{
    const char *section = rest_openapi_section(kind, field);
    rest_openapi_set(schema, "x-order", json_integer(field - kind->fields));
    if (section)
        rest_openapi_set(schema, "x-section", json_string(section));
}

static void rest_openapi_add_kind(json_t *schema, const struct object_kind *kind)
{
    json_t *properties = json_object_get(schema, "properties");
    rest_openapi_set(schema, "x-kind",
                     json_pack("{ss ss so sb so sb}", "noun", kind->noun, "title", kind->title,
                               "path", rest_openapi_collection(kind), "singleton",
                               object_kind_is_singleton(kind), "clusters",
                               rest_openapi_clusters(kind), "test", kind->has_test));
    for (void *at = json_object_iter(properties), *next = NULL; at; at = next) {
        next = json_object_iter_next(properties, at);
        const ProtobufCFieldDescriptor *descriptor =
            rpc_json_input_field(kind->type, span_text(json_object_iter_key(at)));
        const struct object_field *field = object_kind_field(kind, span_text(descriptor->name));
        if (field && (field->flags & OBJECT_READ_ONLY) && (field->flags & OBJECT_SECRET)) {
            (void)json_object_del(properties,
                                  json_object_iter_key(at)); /* in no request or reply */
        } else if (field) {
            rest_openapi_add_rules(json_object_iter_value(at), field, descriptor);
            rest_openapi_add_place(json_object_iter_value(at), kind, field);
        } else if (descriptor->id == 2 || descriptor->id == 4) { /* uuid and notice */
            rest_openapi_set(json_object_iter_value(at), "readOnly", json_true());
        }
    }
}

void rest_openapi_write(const struct rpc_table *table, struct strbuf *out)
{
    json_t *document = json_document_parse_large(rpc_api.openapi, 0, NULL);
    json_t *schemas = json_object_get(json_object_get(document, "components"), "schemas");
    for (size_t n = 0; object_kind_at(n); n++)
        if (object_kind_at(n)->noun)
            rest_openapi_add_kind(json_object_get(schemas, object_kind_at(n)->type->short_name),
                                  object_kind_at(n));
    rest_openapi_add_operations(json_object_get(document, "paths"), schemas, table);
    CLEANUP(mem_release) char *text = json_dumps(document, JSON_COMPACT);
    strbuf_printf(out, "%s\n", text);
    json_decref(document);
}

void rest_openapi_answer(struct http_exchange *x, const struct rpc_table *table,
                         struct strbuf *cache)
{
    if (cache->size == 0)
        rest_openapi_write(table, cache);
    http_msg_answer(x, 200, "application/json", strbuf_span(cache));
}
