/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/config/cli_change.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "presenced/admin/v1/configuration.rpc.h"
#include "presenced/admin/v1/object.pb-c.h"
#include "proto/config/setting_history.h"
#include "proto/rpc/object/object_rules.h"
#include "proto/rpc/rpc_message.h"
#include "proto/rpc/rpc_notice.h"

enum {
    CLI_CHANGE_SECRETS = OBJECT_SECRET | OBJECT_PASSWORD,
    CLI_CHANGE_REFERENCE_MAX = 256 * 1024,
};

void cli_change_report(struct cli_change *c, const char *format, ...)
{
    va_list arguments;
    c->count++;
    if (c->is_quiet)
        return;
    va_start(arguments, format);
    if (c->lines)
        (void)json_array_append_new(c->lines,
                                    json_pack("{s:s,s:o?}", "node", c->loss.node, "change",
                                              json_vsprintf(format, arguments)));
    else if (vprintf(format, arguments) >= 0)
        (void)putchar('\n');
    va_end(arguments);
}

const char *cli_change_noun(const struct config_file_item *item)
{
    if (item->kind)
        return item->kind->noun;
    return item->group ? "group" : "setting";
}

static bool cli_change_refuse(struct cli_change *c, const char *text, const char *more)
{
    cli_client_reply_done(&c->reply);
    c->reply.status = RPC_STATUS_INVALID_ARGUMENT;
    strbuf_printf(&c->reply.message, "%s%s", text, more);
    return false;
}

static bool cli_change_call(struct cli_change *c, const struct rpc_signature *method,
                            const ProtobufCMessage *request)
{
    if (c->is_dry)
        cli_loss_add_call(&c->loss, c->command, method, request);
    return c->is_dry || cli_config_call(c->command, method, request, c->arena, &c->reply);
}

/* ---- References ------------------------------------------------------------------------- */

int cli_change_read_file(const char *path, size_t size_max, struct strbuf *out)
{
    const bool is_input = strcmp(path, "-") == 0;
    FILE *file = is_input ? stdin : fopen(path, "re");
    if (!file)
        return errno;
    for (int byte = 0; out->size <= size_max && (byte = getc(file)) != EOF;)
        strbuf_add_byte(out, (char)byte);
    const int failure = ferror(file) ? errno : 0;
    if (!is_input)
        (void)fclose(file);
    return out->size > size_max ? EFBIG : failure;
}

const char *cli_change_path(const struct cli_change *c, const char *path)
{
    if (!path || path[0] == '/')
        return path;
    return arena_printf(c->arena, "%s%s", c->folder, path);
}

/* Resolves a reference into *ret_text, which is NULL if an optional reference is missing. Only
 * a multi-line field gets more than the first line. */
static bool cli_change_resolve(struct cli_change *c, const struct config_file_reference *r,
                               char **ret_text)
{
    CLEANUP(strbuf_wipe) struct strbuf text = {0};
    CLEANUP(strbuf_done) struct strbuf cause = {0};
    const char *variable = r->variable ? getenv(r->variable) : NULL;
    int failure = r->variable && !variable ? ENOENT : 0;
    *ret_text = NULL;
    if (r->file)
        failure =
            cli_change_read_file(cli_change_path(c, r->file), CLI_CHANGE_REFERENCE_MAX, &text);
    else if (variable)
        strbuf_add_text(&text, variable);
    if (failure == ENOENT && r->is_optional)
        return true;
    if (r->file)
        strbuf_printf(&cause, "cannot read %s: ", cli_change_path(c, r->file));
    else
        strbuf_printf(&cause, "the environment variable %s ", r->variable);
    if (failure)
        return cli_change_refuse(c, cause.data, r->file ? strerror(failure) : "is not set");
    const struct span all = strbuf_span(&text);
    const bool is_multiline = r->field && (r->field->flags & OBJECT_FILE);
    char *out = *ret_text = arena_zeroed(c->arena, all.size + 1);
    for (size_t i = span_has_prefix(all, SPAN("\xef\xbb\xbf")) ? 3 : 0;
         i < all.size && (is_multiline || all.ptr[i] != '\n'); i++)
        if (all.ptr[i] != '\r')
            *out++ = all.ptr[i];
    if (memchr(all.ptr, '\0', all.size))
        return cli_change_refuse(c, cause.data, "it is not UTF-8 text");
    return **ret_text || cli_change_refuse(c, cause.data, r->file ? "it is empty" : "is empty");
}

/* ---- Settings and groups ---------------------------------------------------------------- */

static bool cli_change_set(struct cli_change *c, const Admin__SetSettingRequest *set)
{
    return cli_change_call(c, CLI_REQUEST(SettingService_Set, set));
}

/* A file of an earlier release may turn off a setting that is now always on. */
static bool cli_change_is_retired_value(const struct config_file_item *item)
{
    return setting_history_retired(item->name) && item->value &&
           object_value_boolean(span_text(item->value)) == 0;
}

static bool cli_change_skip_retired(const struct cli_change *c, const char *name)
{
    const struct setting_history *row = setting_history_retired(name);

    if (c->is_dry) /* the first of the two passes */
        cli_output_error(NULL, "warning: %s is retired, and always %s; otherwise %s", row->name,
                         row->present, row->risk);
    return true;
}

static bool cli_change_setting(struct cli_change *c, const struct config_file_item *item)
{
    Admin__GetSettingRequest get = ADMIN__GET_SETTING_REQUEST__INIT;
    Admin__SetSettingRequest set = ADMIN__SET_SETTING_REQUEST__INIT;
    get.name = set.name = item->name;
    const Admin__Setting *now =
        CLI_CONFIG_CALL(c->command, SettingService_Get, &get, c->arena, &c->reply);
    if (!now && (c->reply.status != RPC_STATUS_NOT_FOUND || item->value)) /* a new component */
        return false;
    if (!item->value && now && cli_config_is_masked(now) && !c->sets_secrets)
        return true;
    set.value = item->value;
    if (!item->value && !cli_change_resolve(c, item->references, &set.value))
        return false;
    if (!set.value)
        return true;
    get.candidate = set.value;
    const Admin__Setting *then =
        now ? CLI_CONFIG_CALL(c->command, SettingService_Get, &get, c->arena, &c->reply) : NULL;
    if (now && !then)
        return false;
    const bool is_secret = !then || cli_config_is_masked(then);
    const char *value = is_secret ? "(secret)" : then->value;
    if (is_secret && item->value && strcmp(item->value, "(hidden)") == 0)
        return true; /* a component in an export of an earlier version */
    if (is_secret && item->value && item->value[0])
        return cli_change_refuse(c, "it is a secret: use {file: PATH} or {env: NAME}", "");
    if (!set.value[0] ? now && !now->is_set : !is_secret && strcmp(now->value, value) == 0)
        return true;
    if (!cli_change_set(c, &set))
        return false;
    cli_change_report(c, "~ setting %s: %s -> %s", item->name, now ? now->value : "",
                      set.value[0] || !now ? value : now->standard);
    return true;
}

static bool cli_change_is_same_group(const Admin__GroupRequest *wanted,
                                     const Admin__GroupRequest *now)
{
    return (!wanted->n_nodes || object_value_equal(wanted, now, "nodes")) &&
           (!wanted->mode || wanted->mode == now->mode) &&
           (!wanted->ha || wanted->ha == now->ha) &&
           (!wanted->fallback_seconds || wanted->fallback_seconds == now->fallback_seconds);
}

static bool cli_change_group(struct cli_change *c, const struct config_file_item *item)
{
    struct config_file_section groups = {0};
    if (!c->is_empty && cli_config_read_groups(c->command, c->arena, &groups) != CLI_EXIT_OK)
        return cli_change_refuse(c, "the groups cannot be read", "");
    const struct config_file_item *now = groups.items;
    while (now && strcmp(now->name, item->name) != 0)
        now = now->next;
    if (now && cli_change_is_same_group(item->group, now->group))
        return true;
    if (!cli_change_call(
            c, now ? RPC_SIGNATURE(GroupService_Change) : RPC_SIGNATURE(GroupService_Create),
            &item->group->base))
        return false;
    cli_change_report(c, "%c group %s", now ? '~' : '+', item->name);
    return true;
}

/* ---- Objects ---------------------------------------------------------------------------- */

struct cli_change_object {
    const struct object_kind *kind;
    const void *now; /* the current object; NULL if it is new */
    void *wanted;
    char **fields; /* the fields to send */
    size_t count;
    struct strbuf details;
};

static void cli_change_add_values(struct cli_change *c, struct strbuf *out, const void *object,
                                  const char *field)
{
    for (size_t i = 0; i < object_value_count(object, field); i++)
        strbuf_printf(out, "%s%s", i ? ", " : "",
                      object_value_text(object, field, i, c->arena));
    if (object_value_count(object, field) == 0 ||
        !*object_value_text(object, field, 0, c->arena))
        strbuf_add_text(out, "(none)");
}

static void *cli_change_request(struct cli_change *c, const struct object_kind *kind,
                                char *name, void *object, char **fields, size_t count)
{
    void *request = rpc_message_new(c->arena, kind->request);
    *object_value_name(request) = name;
    memcpy(object_value_at(request, "object"), &object, sizeof(object));
    *(char ***)object_value_at(request, "fields") = fields;
    *object_value_count_at(request, "fields") = count;
    return request;
}

/* Gives the stored spelling to the wanted values that the node would store like that, such as a
 * user ID for an address. Without an answer they stay different. */
static void cli_change_respell(struct cli_change *c, const struct cli_change_object *o)
{
    CLEANUP(cli_client_reply_done) struct cli_reply reply = {0};
    CLEANUP(strbuf_done) struct strbuf packed = {0};
    Admin__CompareObjectRequest request = ADMIN__COMPARE_OBJECT_REQUEST__INIT;
    void *values = rpc_message_new(c->arena, o->kind->type);
    char **fields = arena_zeroed(c->arena, (o->count + 1) * sizeof(char *));
    size_t count = 0;
    for (size_t i = 0; i < o->count; i++)
        if (!(object_kind_field(o->kind, span_text(o->fields[i]))->flags &
              (CLI_CHANGE_SECRETS | OBJECT_INPUT_ONLY)) &&
            !object_value_equal(o->wanted, o->now, o->fields[i]))
            object_value_copy(values, o->wanted, fields[count++] = o->fields[i]);
    if (count == 0)
        return;
    rpc_message_pack(
        cli_change_request(c, o->kind, *object_value_name(o->now), values, fields, count),
        &packed);
    request.service = UNCONST(o->kind->service);
    request.update = (ProtobufCBinaryData){packed.size, (uint8_t *)packed.data};
    const Admin__ObjectComparison *answer =
        CLI_TRY(c->command->client, ConfigurationService_Compare, &request, &reply);
    for (size_t i = 0; answer && i < answer->n_equal_fields; i++)
        for (size_t k = 0; k < count; k++)
            if (strcmp(answer->equal_fields[i], fields[k]) == 0)
                object_value_copy(o->wanted, o->now, fields[k]);
}

/* Collects the fields that differ. Fields that the server never returns are sent only at
 * creation. */
static void cli_change_compare(struct cli_change *c, struct cli_change_object *o)
{
    const size_t count = o->count;
    o->count = 0;
    for (size_t i = 0; i < count; i++) {
        char *name = o->fields[i];
        const unsigned flags = object_kind_field(o->kind, span_text(name))->flags;
        if (!(flags & CLI_CHANGE_SECRETS) &&
            ((flags & OBJECT_INPUT_ONLY) || object_value_equal(o->wanted, o->now, name)))
            continue;
        o->fields[o->count++] = name;
        strbuf_printf(&o->details, "\n    %s: ", name);
        if (flags & (CLI_CHANGE_SECRETS | OBJECT_FILE)) {
            strbuf_add_text(&o->details, "replaced");
            continue;
        }
        cli_change_add_values(c, &o->details, o->now, name);
        strbuf_add_text(&o->details, " -> ");
        cli_change_add_values(c, &o->details, o->wanted, name);
    }
}

/* Sets the fields that the file gives by reference: the secret ones, or the others. */
static bool cli_change_add_references(struct cli_change *c, const struct config_file_item *item,
                                      struct cli_change_object *o, bool are_secret)
{
    for (const struct config_file_reference *r = item->references; r; r = r->next) {
        struct object_error error;
        char *text = NULL;
        if (((r->field->flags & CLI_CHANGE_SECRETS) != 0) != are_secret)
            continue;
        if (!cli_change_resolve(c, r, &text))
            return false;
        if (!text && !o->now)
            strbuf_printf(&o->details, "\n    without %s", r->field->name);
        if (!text)
            continue;
        object_value_clear(o->wanted, r->field->name);
        if (!object_value_parse(o->wanted, r->field->name, span_text(text), c->arena, &error))
            return cli_change_refuse(c, error.text, "");
        o->fields[o->count++] = arena_text(c->arena, span_text(r->field->name));
    }
    return true;
}

/* Whether the change makes a secret necessary that was not. */
static bool cli_change_starts_using_secret(const struct cli_change_object *o)
{
    for (size_t i = 0; i < o->kind->field_count; i++) {
        const struct object_field *field = &o->kind->fields[i];
        if (field->needed_with && cli_config_needs_secret(field, o->wanted) &&
            !cli_config_needs_secret(field, o->now))
            return true;
    }
    return false;
}

/* Refuses what the server would refuse only after earlier changes have been made. */
static bool cli_change_has_secrets(struct cli_change *c, const struct cli_change_object *o)
{
    CLEANUP(strbuf_done) struct strbuf cause = {0};
    for (size_t i = 0; i < o->kind->field_count; i++) {
        const struct object_field *field = &o->kind->fields[i];
        if (!(field->flags & CLI_CHANGE_SECRETS) ||
            !cli_config_needs_secret(field, o->wanted) ||
            !object_value_is_empty(o->wanted, field->name) ||
            (field->alternative && !object_value_is_empty(o->wanted, field->alternative)))
            continue;
        strbuf_printf(&cause, "%s%s%s is required", field->name,
                      field->alternative ? " or " : "",
                      field->alternative ? field->alternative : "");
        if (field->needed_with)
            strbuf_printf(&cause, " with %s", field->needed_with);
        return cli_change_refuse(c, cause.data, ", but its reference is missing or not set");
    }
    return true;
}

/* A new destination gets the file's secrets. */
static bool cli_change_add_secrets(struct cli_change *c, const struct config_file_item *item,
                                   struct cli_change_object *o)
{
    const bool is_new =
        !o->now || *object_value_version(o->now) == 0; /* a singleton's default */
    const bool has_moved =
        o->now && object_rules_new_destination(o->kind, o->now, o->wanted, c->arena);
    const bool must_read = !o->now || c->sets_secrets || cli_change_starts_using_secret(o);

    if (!must_read && !has_moved)
        return true;
    return cli_change_add_references(c, item, o, true) &&
           (!(is_new || has_moved) || cli_change_has_secrets(c, o));
}

static bool cli_change_build(struct cli_change *c, const struct config_file_item *item,
                             struct cli_change_object *o)
{
    const struct object_kind *kind = item->kind;
    struct object_error error;
    o->wanted =
        o->now ? object_value_clone(o->now, c->arena) : object_rules_new(kind, c->arena);
    o->fields = arena_zeroed(c->arena,
                             (item->field_count + 2 * kind->field_count + 1) * sizeof(char *));
    *object_value_name(o->wanted) = o->now ? *object_value_name(o->now) : item->name;
    for (size_t i = 0; o->now && i < kind->field_count; i++) /* stored, but not returned */
        if ((kind->fields[i].flags & OBJECT_SECRET) &&
            (kind->fields[i].flags & OBJECT_REQUIRED))
            (void)object_value_parse(o->wanted, kind->fields[i].name, SPAN("-"), c->arena,
                                     &error);
    for (size_t i = 0; i < item->field_count; i++)
        object_value_copy(o->wanted, item->object, o->fields[o->count++] = item->fields[i]);
    if (!cli_change_add_references(c, item, o, false))
        return false;
    if (o->now)
        cli_change_respell(c, o);
    if (!cli_change_add_secrets(c, item, o))
        return false;
    return object_rules_check(kind, o->wanted, c->arena, &error) ||
           cli_change_refuse(c, error.text, "");
}

static bool cli_change_send(struct cli_change *c, const struct config_file_item *item,
                            struct cli_change_object *o)
{
    const struct object_kind *kind = item->kind;
    if (!cli_change_build(c, item, o))
        return false;
    if (o->now)
        cli_change_compare(c, o);
    if (o->now && o->count == 0)
        return true;
    if (o->count == 0) /* the defaults need `fields` */
        o->fields[o->count++] = UNCONST("name");
    /* No version check: background work changes some objects. */
    *object_value_version(o->wanted) = 0;
    void *request = cli_change_request(c, kind, item->name, o->wanted, o->fields, o->count);
    if (c->is_dry)
        cli_loss_add_change(&c->loss, kind, request, !o->now);
    /* A singleton has no Create, and a dry run before `cluster init` has not read it. */
    const char *method = o->now || object_kind_is_singleton(kind) ? "Update" : "Create";
    if (!cli_change_call(c, cli_client_method(kind->service, method), request))
        return false;
    /* A new webhook's URL is shown only there. */
    const struct span remark = c->is_dry ? SPAN("") : rpc_notice_of(c->reply.answer).remark;
    if (remark.size > 0)
        strbuf_printf(&o->details, "\n    note: %.*s", SPAN_ARG(remark));
    cli_change_report(c, "%c %s%s%s%s", o->now ? '~' : '+', kind->noun, kind->list ? " " : "",
                      kind->list ? item->name : "", strbuf_span(&o->details).ptr);
    return true;
}

bool cli_change_item(struct cli_change *c, struct config_file_item *item)
{
    const struct object_kind *kind = item->kind;
    Admin__ObjectRequest get = ADMIN__OBJECT_REQUEST__INIT;
    struct cli_change_object o = {.kind = kind};
    if (item->group)
        return cli_change_group(c, item);
    if (!kind)
        return cli_change_is_retired_value(item) ? cli_change_skip_retired(c, item->name)
                                                 : cli_change_setting(c, item);
    get.name = item->name;
    if (!c->is_empty)
        o.now = cli_config_call(c->command, cli_client_method(kind->service, "Get"), &get.base,
                                c->arena, &c->reply);
    if (!c->is_empty && !o.now && c->reply.status != RPC_STATUS_NOT_FOUND)
        return false;
    const bool is_done = cli_change_send(c, item, &o);
    strbuf_done(&o.details);
    return is_done;
}

bool cli_change_remove(struct cli_change *c, const struct config_file_item *item)
{
    Admin__ObjectRequest request = ADMIN__OBJECT_REQUEST__INIT;
    Admin__RemoveGroupRequest group = ADMIN__REMOVE_GROUP_REQUEST__INIT;
    Admin__SetSettingRequest reset = ADMIN__SET_SETTING_REQUEST__INIT; /* without a value */
    bool is_done = false;

    request.name = group.name = reset.name = item->name;
    if (item->kind)
        is_done =
            cli_change_call(c, cli_client_method(item->kind->service, "Delete"), &request.base);
    else if (item->group)
        is_done = cli_change_call(c, CLI_REQUEST(GroupService_Remove, &group));
    else
        is_done = cli_change_set(c, &reset);
    if (c->is_dry && (item->kind || item->group))
        cli_loss_add_removal(&c->loss, cli_change_noun(item), item->name);
    if (is_done)
        cli_change_report(c, "- %s %s", cli_change_noun(item), item->name);
    return is_done;
}
