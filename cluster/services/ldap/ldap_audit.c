/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldap_audit.h"

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "proto/rpc/object/kinds_directory.h"

enum { LDAP_AUDIT_VALUE_MAX = 800 }; /* bytes */

/* Appends a JSON string (RFC 8259, 7). A JSON library would take longer than the record. */
static void ldap_audit_quote(struct strbuf *out, const char *text)
{
    const struct span cut = utf8_cut(span_text(text), LDAP_AUDIT_VALUE_MAX);

    strbuf_add_byte(out, '"');
    for (size_t i = 0; i < cut.size; i++) {
        if (cut.ptr[i] == '"' || cut.ptr[i] == '\\')
            strbuf_add_byte(out, '\\');
        strbuf_add_byte(out, (char)MAX((uint8_t)cut.ptr[i], ' '));
    }
    strbuf_add_text(out, text[cut.size] ? "...\"" : "\"");
}

void ldap_audit_add(struct ldap_sync *s, const char *action, const char *users,
                    const char *const *arguments)
{
    struct job_run *run = s->run;
    CLEANUP(strbuf_done) struct strbuf method = {0}, caller = {0}, request = {0};
    Admin__AuditRecord record = ADMIN__AUDIT_RECORD__INIT;

    if (run->job->dry_run)
        return;
    strbuf_printf(&method, "LdapSync/%s", action);
    strbuf_printf(&caller, "sync %s", s->source.directory->name);
    strbuf_printf(&request, "{\"job\":\"%s\"", run->job->name);
    for (const char *const *argument = arguments; *argument; argument += 2) {
        if (!argument[1][0])
            continue;
        strbuf_printf(&request, ",\"%s\":", argument[0]);
        ldap_audit_quote(&request, argument[1]);
    }
    strbuf_add_byte(&request, '}');
    const uint64_t now_us = wallclock_us();
    record.time_us = s->audited_us = MAX(now_us, s->audited_us + 1);
    record.name = audit_row_name(record.time_us, run->job->name, &run->scratch);
    record.caller = caller.data;
    record.node = run->job->node;
    record.method = method.data;
    record.request = request.data;
    record.code = UNCONST(rpc_status_name(RPC_STATUS_OK));
    record.users = UNCONST(users);
    audit_row_stage(&run->batch, &record, s->audit);
}

static const char *ldap_audit_action(const Admin__EndUser *former, const Admin__EndUser *user)
{
    if (!former)
        return "create";
    if (strcmp(former->ldap_id, user->ldap_id) != 0)
        return former->ldap_id[0] ? "relink" : "takeOver";
    if (strcmp(former->address, user->address) != 0)
        return "rename";
    if (former->disabled != user->disabled)
        return user->disabled ? "disable" : "enable";
    return "update";
}

static const char *ldap_audit_reason(const Admin__EndUser *user)
{
    if (user->ldap_expired)
        return "the LDAP account has expired";
    return user->ldap_missing ? "the LDAP entry is missing or disabled" : "";
}

Store__ObjectOp *ldap_audit_edit(struct ldap_sync *s, struct job_item item,
                                 const struct ldap_fetch_user *entry,
                                 const Admin__EndUser *former, Admin__EndUser *user)
{
    struct object_batch *batch = &s->run->batch;
    CLEANUP(strbuf_done) struct strbuf fields = {0};
    Store__ObjectOp *op = job_run_edit(s->run, item, former, user);

    if (!op)
        return NULL;
    for (size_t i = 0; former && i < kinds_directory_user.field_count; i++) {
        const struct object_field *field = &kinds_directory_user.fields[i];
        if (!(field->flags & OBJECT_SECRET) && !object_value_equal(former, user, field->name))
            strbuf_printf(&fields, "%s%s", fields.size ? ", " : "", field->name);
    }
    const bool is_renamed = former && strcmp(former->address, user->address) != 0;
    ldap_audit_add(s, ldap_audit_action(former, user), user->address,
                   (const char *[]){"entry", entry ? entry->dn : "", "from",
                                    is_renamed ? former->address : "", "fields",
                                    strbuf_span(&fields).ptr, "reason", ldap_audit_reason(user),
                                    NULL});
    for (size_t i = batch->count - 1; batch->ops[i] != op; i--) {
        batch->ops[i]->is_required = false;
        batch->ops[i]->is_dependent = true;
    }
    return op;
}
