/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/import/cli_import_user.h"

#include <errno.h>

#include "base/util/cleanup.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "proto/auth/address.h"
#include "proto/rpc/rpc_status.h"
#include "proto/xml/xml_writer.h"

enum { IMPORT_USER_BATCH = 256 * 1024 }; /* bytes */

/* Older ejabberd versions write "scram:[HASH,]STORED-KEY,SERVER-KEY,SALT,ITERATIONS" as the
 * password. If the text has this form, adds it as SCRAM credentials and returns true. */
static bool import_user_add_scram(struct cli_import_user *u, struct span text)
{
    static const char *const names[] = {"stored-key", "server-key", "salt", "iter-count"};
    CLEANUP(arena_wipe) struct arena arena = {0};
    const char *mechanism = "SCRAM-SHA-1";
    if (!span_has_prefix(text, SPAN("scram:")))
        return false;
    text = span_from(text, strlen("scram:"));
    if (span_has_prefix(text, SPAN("sha256,")) || span_has_prefix(text, SPAN("sha512,"))) {
        mechanism = text.ptr[3] == '2' ? "SCRAM-SHA-256" : "SCRAM-SHA-512";
        text = span_from(text, strlen("sha256,"));
    }
    struct xml_node *n = xml_node_new(&arena, "scram-credentials", CLI_IMPORT_USER_NS "#scram");
    xml_node_set(&arena, n, "mechanism", span_text(mechanism));
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        if (text.size == 0)
            return false;
        (void)xml_node_add_leaf(&arena, n, names[i], span_first(text, span_index(text, ',')));
        text = span_from(text, span_index(text, ',') + 1);
    }
    xml_writer_node(&u->head, n, SPAN(CLI_IMPORT_USER_NS));
    return true;
}

void cli_import_user_begin(struct cli_import_user *u, struct cli_import_user_queue *queue,
                           const struct xml_node *user, struct span host, size_t line)
{
    const struct span name = xml_node_attr(user, "name");
    const struct span password = xml_node_attr(user, "password");
    *u = (struct cli_import_user){
        .report = queue->report, .queue = queue, .line = line, .is_new = true};
    strbuf_printf(&u->address, "%.*s@%.*s", SPAN_ARG(name), SPAN_ARG(host));
    if (password.size > 0 && span_equal(password, name) && cli_import_user_flush(queue))
        cli_import_report_warn(u->report, u->address.data,
                               "the password is the user name, as Openfire writes for one that "
                               "it cannot read; change it");
    if (password.size > 0 && !import_user_add_scram(u, password))
        strbuf_add(&u->password, password);
}

static void import_user_spool(struct cli_import_user *u)
{
    const bool is_running = cli_import_user_flush(u->queue);
    if (!u->spool)
        u->spool = tmpfile();
    if (is_running &&
        (!u->spool || fwrite(&u->batch.size, sizeof(u->batch.size), 1, u->spool) != 1 ||
         fwrite(u->batch.data, u->batch.size, 1, u->spool) != 1 || fflush(u->spool) != 0)) {
        cli_output_error("free up space in /tmp", "temporary file: %s", strerror(errno));
        u->report->exit_code = CLI_EXIT_REFUSED;
    }
    strbuf_clear(&u->batch);
}

void cli_import_user_add(struct cli_import_user *u, struct span xml, bool is_early)
{
    if (is_early && u->head.size + xml.size <= CLI_IMPORT_USER_ELEMENT_MAX) {
        strbuf_add(&u->head, xml);
        return;
    }
    if (u->batch.size > 0 && u->batch.size + xml.size > IMPORT_USER_BATCH)
        import_user_spool(u);
    strbuf_add(&u->batch, xml);
}

static void import_user_count(struct cli_import_user *u,
                              const Admin__RestoreUserResponse *answer)
{
    struct cli_import_report *r = u->report;
    if (u->is_new) {
        const bool is_repeated = cli_import_report_is_repeated(r, u->address.data);
        if (is_repeated && !r->is_merge) {
            cli_import_report_refuse(r, u->line, u->address.data, "ALREADY_EXISTS",
                                     "the user appears twice in the files");
            u->is_refused = true;
            return;
        }
        u->is_merge = r->is_merge && !answer->is_created;
        if (u->is_merge || is_repeated)
            r->existing++;
        else
            r->created++;
    }
    r->items += answer->taken - (u->is_new && !u->is_merge);
    r->skipped += answer->skipped;
    r->deleted += answer->deleted;
    u->is_new = false;
    for (size_t i = 0; i < answer->n_refused; i++)
        cli_import_report_refuse(r, u->line, u->address.data, "INVALID_ARGUMENT",
                                 answer->refused[i]);
    for (size_t i = 0; i < answer->n_warnings; i++)
        cli_import_report_warn(r, u->address.data, answer->warnings[i]);
}

/* Sets u->call, unless there is nothing to send. */
static void import_user_request(struct cli_import_user *u, struct span xml)
{
    struct cli_import_report *r = u->report;
    Admin__RestoreUserRequest request = ADMIN__RESTORE_USER_REQUEST__INIT;
    if (u->is_refused || r->exit_code != CLI_EXIT_OK || (xml.size == 0 && !u->is_new))
        return;
    request.user = u->address.data;
    request.xml = (ProtobufCBinaryData){xml.size, UNCONST(xml.ptr)};
    request.is_new = u->is_new;
    request.is_merge = u->is_new ? r->is_merge : u->is_merge;
    request.with_deleted = cli_command_flag(r->command, "with-deleted") != NULL;
    request.is_dry_run = r->is_dry_run;
    u->call = cli_client_begin(r->command->client, CLI_REQUEST(UserService_Restore, &request));
}

/* A request that was in flight when the import stopped is reported only if it has succeeded. */
static void import_user_await(struct cli_import_user *u)
{
    struct cli_import_report *r = u->report;
    CLEANUP(cli_client_reply_done) struct cli_reply reply = {0};
    if (!u->call)
        return;
    const ProtobufCMessage *answer = cli_client_await(STEAL(u->call), &reply);
    if (answer)
        import_user_count(u, (const Admin__RestoreUserResponse *)answer);
    if (answer || r->exit_code != CLI_EXIT_OK)
        return;
    cli_import_report_refuse(r, u->line, u->address.data, rpc_status_name(reply.status),
                             strbuf_span(&reply.message).ptr);
    u->is_refused = u->is_new;
    if (reply.status == RPC_STATUS_INVALID_ARGUMENT ||
        reply.status == RPC_STATUS_ALREADY_EXISTS ||
        reply.status == RPC_STATUS_FAILED_PRECONDITION)
        return;
    cli_import_report_fail(r, u->line, "the import has stopped; continue it with --merge");
    if (reply.status == RPC_STATUS_UNAVAILABLE || reply.status == RPC_STATUS_DEADLINE_EXCEEDED)
        r->exit_code = CLI_EXIT_UNREACHABLE;
}

static void import_user_restore(struct cli_import_user *u, struct span xml)
{
    import_user_request(u, xml);
    import_user_await(u);
}

static void import_user_finish_oldest(struct cli_import_user_queue *queue)
{
    import_user_await(&queue->users[0]);
    cli_import_user_done(&queue->users[0]);
    memmove(queue->users, queue->users + 1, --queue->count * sizeof(queue->users[0]));
}

bool cli_import_user_flush(struct cli_import_user_queue *queue)
{
    while (queue->count > 0)
        import_user_finish_oldest(queue);
    return queue->report->exit_code == CLI_EXIT_OK;
}

/* Whether the user needs one request, whose result does not depend on the queue's users. Two
 * users share their messages, and a file may have a user twice. */
static bool import_user_is_independent(const struct cli_import_user *u)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct address own, other;
    if (u->password.size > 0 || u->spool || u->batch.size > 0 || u->has_messages ||
        address_parse_in(strbuf_span(&u->address), &arena, &own) < 0)
        return false;
    for (size_t i = 0; i < u->queue->count; i++)
        if (address_parse_in(strbuf_span(&u->queue->users[i].address), &arena, &other) < 0 ||
            span_equal(address_bare(&own), address_bare(&other)))
            return false;
    return true;
}

static void import_user_enqueue(struct cli_import_user *u)
{
    struct cli_import_user_queue *queue = u->queue;
    if (queue->count == CLI_IMPORT_USER_WINDOW)
        import_user_finish_oldest(queue);
    import_user_request(u, strbuf_span(&u->head));
    queue->users[queue->count++] = *u;
    *u = (struct cli_import_user){0};
}

/* Creates an account with a plain password. If that is refused, Restore either creates it
 * without the password or reports the cause. */
static void import_user_create(struct cli_import_user *u, struct strbuf *ret_refusal)
{
    Admin__ImportRow row = ADMIN__IMPORT_ROW__INIT, *rows = &row;
    row.user = u->address.data;
    row.password = u->password.data;
    row.is_migrated = true;
    Admin__ImportUsersResponse *answer = cli_import_report_create(u->report, &rows, 1, false);
    if (answer && answer->n_refused > 0) {
        strbuf_add_text(ret_refusal, answer->refused[0]->reason);
    } else if (answer && !cli_import_report_is_repeated(u->report, u->address.data)) {
        u->is_new = false;
        u->report->created++;
    }
}

static void import_user_send_spool(struct cli_import_user *u)
{
    CLEANUP(strbuf_wipe) struct strbuf batch = {0};
    size_t size = 0;
    bool is_read = fseek(u->spool, 0, SEEK_SET) == 0;
    while (is_read && fread(&size, sizeof(size), 1, u->spool) == 1) {
        char *buffer = strbuf_reserve(&batch, size);
        is_read = fread(buffer, size, 1, u->spool) == 1;
        if (is_read)
            import_user_restore(u, span_of(buffer, size));
    }
    if (!is_read || ferror(u->spool))
        cli_import_report_fail(u->report, u->line, "the temporary file cannot be read");
}

void cli_import_user_send(struct cli_import_user *u)
{
    CLEANUP(strbuf_done) struct strbuf refusal = {0};
    if (!u->spool && u->head.size + u->batch.size <= IMPORT_USER_BATCH) {
        strbuf_add(&u->head, strbuf_span(&u->batch));
        strbuf_clear(&u->batch);
    }
    if (import_user_is_independent(u)) {
        import_user_enqueue(u);
        return;
    }
    if (cli_import_user_flush(u->queue) && u->password.size > 0)
        import_user_create(u, &refusal);
    import_user_restore(u, strbuf_span(&u->head));
    if (refusal.size > 0 && !u->is_new && !u->is_merge)
        cli_import_report_refuse(u->report, u->line, u->address.data, "INVALID_ARGUMENT",
                                 refusal.data);
    if (u->spool)
        import_user_send_spool(u);
    import_user_restore(u, strbuf_span(&u->batch));
}

void cli_import_user_done(struct cli_import_user *u)
{
    if (u->spool)
        (void)fclose(u->spool);
    strbuf_done(&u->address);
    strbuf_wipe(&u->password);
    strbuf_wipe(&u->head);
    strbuf_wipe(&u->batch);
    *u = (struct cli_import_user){0};
}
