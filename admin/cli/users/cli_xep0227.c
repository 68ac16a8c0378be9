/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/users/cli_xep0227.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#include "base/util/cleanup.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "proto/xml/xml_writer.h"

#define XEP0227_FILE_NS "urn:xmpp:pie:0"

enum { XEP0227_FILE_PAGE = 500 };

struct xep0227_file_export {
    struct cli_command *command;
    FILE *file;
    bool is_archive_only;
    size_t count;
    struct strbuf host; /* the domain of the open <host> */
};

static struct span xep0227_file_domain_of(const char *user)
{
    return span_from(span_text(user), span_index(span_text(user), '@') + 1);
}

static void xep0227_file_open_host(struct xep0227_file_export *e, struct span domain)
{
    CLEANUP(strbuf_done) struct strbuf jid = {0};
    if (span_equal(domain, strbuf_span(&e->host)))
        return;
    xml_writer_attr(&jid, "jid", domain);
    (void)fprintf(e->file, "%s<host%s>\n", e->host.size ? "</host>" : "", jid.data);
    strbuf_clear(&e->host);
    strbuf_add(&e->host, domain);
}

/* Writes one `<user/>`. user is a bare JID. */
static void xep0227_file_export_user(struct xep0227_file_export *e, const char *user)
{
    CLEANUP(strbuf_done) struct strbuf name = {0};
    CLEANUP(strbuf_done) struct strbuf cursor = {0};
    const struct span local = span_first(span_text(user), span_index(span_text(user), '@'));
    xml_writer_attr(&name, "name", local);
    xep0227_file_open_host(e, xep0227_file_domain_of(user));
    (void)fprintf(e->file, "<user%s>", name.data);
    strbuf_add_text(&cursor, "");
    do {
        Admin__ExportUserRequest request = ADMIN__EXPORT_USER_REQUEST__INIT;
        request.user = UNCONST(user);
        request.cursor = cursor.data;
        request.is_archive_only = e->is_archive_only;
        Admin__ExportUserResponse *piece = CLI_CALL(e->command, UserService_Export, &request);
        if (!piece)
            return;
        (void)fwrite(piece->xml.data, 1, piece->xml.len, e->file);
        strbuf_clear(&cursor);
        strbuf_add_text(&cursor, piece->next);
    } while (cursor.size > 0);
    (void)fputs("</user>\n", e->file);
    e->count++;
}

static void xep0227_file_export_room(struct xep0227_file_export *e, const char *name)
{
    Admin__GetRoomRequest request = ADMIN__GET_ROOM_REQUEST__INIT;
    request.room = UNCONST(name);
    Admin__Room *room = CLI_CALL(e->command, RoomService_Get, &request);
    if (room)
        xep0227_file_export_user(e, room->room);
}

static void xep0227_file_export_named(struct xep0227_file_export *e, const char *name,
                                      struct span domain)
{
    const struct span host = xep0227_file_domain_of(name), service = SPAN("conference.");
    if (e->is_archive_only && span_has_prefix(host, service) &&
        span_equal(span_from(host, service.size), domain)) {
        xep0227_file_export_room(e, name);
        return;
    }
    Admin__GetUserRequest request = ADMIN__GET_USER_REQUEST__INIT;
    request.user = UNCONST(name);
    Admin__User *user = CLI_CALL(e->command, UserService_Get, &request);
    if (user)
        xep0227_file_export_user(e, user->user);
}

/* Writes the users of one domain. Sets next to the first domain that sorts after `after`,
 * skipping this one and the default domain `own`; empty if there is none. */
static void xep0227_file_export_domain(struct xep0227_file_export *e, struct span domain,
                                       struct span own, struct span after, struct strbuf *next)
{
    strbuf_clear(next);
    CLEANUP(strbuf_done) struct strbuf token = {0};
    strbuf_add_text(&token, "");
    do {
        Admin__ListUsersRequest request = ADMIN__LIST_USERS_REQUEST__INIT;
        request.page_size = XEP0227_FILE_PAGE;
        request.page_token = token.data;
        Admin__ListUsersResponse *page = CLI_CALL(e->command, UserService_List, &request);
        for (size_t i = 0; page && i < page->n_users && e->command->exit_code == CLI_EXIT_OK;
             i++) {
            const struct span other = xep0227_file_domain_of(page->users[i]->user);
            if (span_equal(other, domain)) {
                xep0227_file_export_user(e, page->users[i]->user);
            } else if (!span_equal(other, own) && span_compare(other, after) > 0 &&
                       (next->size == 0 || span_compare(other, strbuf_span(next)) < 0)) {
                strbuf_clear(next);
                strbuf_add(next, other);
            }
        }
        strbuf_clear(&token);
        strbuf_add_text(&token, page ? page->next_page_token : "");
    } while (token.size > 0 && e->command->exit_code == CLI_EXIT_OK);
}

/* One <host> for each domain, the default one first. */
static void xep0227_file_export_all(struct xep0227_file_export *e, struct span own)
{
    CLEANUP(strbuf_done) struct strbuf domain = {0}, next = {0};
    xep0227_file_export_domain(e, own, own, SPAN(""), &next);
    while (next.size > 0 && e->command->exit_code == CLI_EXIT_OK) {
        strbuf_clear(&domain);
        strbuf_add(&domain, strbuf_span(&next));
        xep0227_file_export_domain(e, strbuf_span(&domain), own, strbuf_span(&domain), &next);
    }
}

/* Appends the default domain, or nothing if the status call fails. */
static void xep0227_file_domain(struct xep0227_file_export *e, struct strbuf *out)
{
    Admin__GetClusterStatusRequest request = ADMIN__GET_CLUSTER_STATUS_REQUEST__INIT;
    Admin__ClusterStatus *status = CLI_CALL(e->command, ClusterService_GetStatus, &request);
    strbuf_add_text(out, status ? status->domain : "");
}

/* The file gets mode 0600, because it contains password verifiers. "-" is standard output. */
static int xep0227_file_export(struct cli_command *command, bool is_archive_only)
{
    struct xep0227_file_export e = {.command = command, .is_archive_only = is_archive_only};
    CLEANUP(strbuf_done) struct strbuf domain = {0};
    const char *path = command->args[0];
    const bool is_output = strcmp(path, "-") == 0;
    const int fd = is_output ? fcntl(fileno(stdout), F_DUPFD_CLOEXEC, 0)
                             : open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    e.file = fd < 0 ? NULL : fdopen(fd, "w");
    if (!e.file) {
        cli_output_error("name a file that does not exist yet", "%s: %s", path,
                         strerror(errno));
        return CLI_EXIT_USAGE;
    }
    xep0227_file_domain(&e, &domain);
    (void)fputs("<?xml version='1.0' encoding='UTF-8'?>\n<server-data xmlns='" XEP0227_FILE_NS
                "'>",
                e.file);
    xep0227_file_open_host(&e, strbuf_span(&domain));
    for (size_t i = 1; i < command->arg_count && command->exit_code == CLI_EXIT_OK; i++)
        xep0227_file_export_named(&e, command->args[i], strbuf_span(&domain));
    if (command->arg_count == 1 && command->exit_code == CLI_EXIT_OK)
        xep0227_file_export_all(&e, strbuf_span(&domain));
    strbuf_done(&e.host);
    (void)fputs("</host></server-data>\n", e.file);
    const bool is_cut = ferror(e.file);
    if ((fclose(e.file) != 0 || is_cut) && command->exit_code == CLI_EXIT_OK) {
        cli_output_error(NULL, "%s: %s", path, strerror(errno));
        return CLI_EXIT_REFUSED;
    }
    if (command->exit_code != CLI_EXIT_OK || is_output)
        return command->exit_code;
    if (command->format == CLI_JSON || command->format == CLI_YAML)
        cli_output_json(json_pack("{s:I}", "users", (json_int_t)e.count), command->format);
    else
        (void)printf("%zu %s written to %s\n", e.count, is_archive_only ? "archives" : "users",
                     path);
    return command->exit_code;
}

int cli_xep0227_export(struct cli_command *command)
{
    return xep0227_file_export(command, false);
}

int cli_xep0227_archive(struct cli_command *command)
{
    return xep0227_file_export(command, true);
}
