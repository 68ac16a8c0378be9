/* SPDX-License-Identifier: Apache-2.0 */
/* Users in the portable format of XMPP servers (XEP-0227). The server knows what the elements
 * mean; here they are put together and taken apart. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "admin/cli/cli_verbs.h"
#include "base/util/cleanup.h"
#include "presenced/admin/v1/admin.pb-c.h"
#include "proto/xml/xml_reader.h"
#include "proto/xml/xml_writer.h"

#define SERVICE          "/presenced.admin.v1.UserService/"
#define PORTABLE_NS      "urn:xmpp:pie:0"
#define PORTABLE_INCLUDE "http://www.w3.org/2001/XInclude"

enum {
    PORTABLE_PAGE = 500,
    PORTABLE_BATCH = 256 * 1024, /* bytes, then they are sent */
    PORTABLE_CALL_MAX = 1000 * 1000,
    PORTABLE_HOST_MAX = 1 << 30, /* bytes of what stands in one file about a host */
    PORTABLE_NODES_MAX = 100 * 1000 * 1000,
    PORTABLE_FILES_MAX = 3, /* one in the other: server, host, user */
};

/* ---- Export --------------------------------------------------------------------------- */

struct portable_export {
    struct cli_command *command;
    FILE *file;
    bool is_archive_only;
    size_t count;
    int exit_code;
    struct strbuf host; /* the domain of the open <host> */
};

static struct span portable_domain_of(const char *user)
{
    return span_from(span_text(user), span_index(span_text(user), '@') + 1);
}

static void portable_open_host(struct portable_export *e, struct span domain)
{
    CLEANUP(strbuf_done) struct strbuf jid = {0};
    if (span_equal(domain, strbuf_span(&e->host)))
        return;
    xml_writer_attr(&jid, "jid", domain);
    (void)fprintf(e->file, "%s<host%s>\n", e->host.size ? "</host>" : "", jid.data);
    strbuf_clear(&e->host);
    strbuf_add(&e->host, domain);
}

/* user: a bare address. */
static void portable_export_user(struct portable_export *e, const char *user)
{
    CLEANUP(strbuf_done) struct strbuf name = {0};
    CLEANUP(strbuf_done) struct strbuf cursor = {0};
    const struct span local = span_first(span_text(user), span_index(span_text(user), '@'));
    xml_writer_attr(&name, "name", local);
    portable_open_host(e, portable_domain_of(user));
    (void)fprintf(e->file, "<user%s>", name.data);
    strbuf_add_text(&cursor, "");
    do {
        Presenced__Admin__V1__ExportUserRequest request =
            PRESENCED__ADMIN__V1__EXPORT_USER_REQUEST__INIT;
        request.user = (char *)(uintptr_t)user;
        request.cursor = cursor.data;
        request.is_archive_only = e->is_archive_only;
        CLEANUP(cli_command_release)
        Presenced__Admin__V1__ExportUserResponse *piece = cli_command_call(
            e->command, SERVICE "Export", &request.base,
            &presenced__admin__v1__export_user_response__descriptor, &e->exit_code);
        if (!piece)
            return;
        (void)fwrite(piece->xml.data, 1, piece->xml.len, e->file);
        strbuf_clear(&cursor);
        strbuf_add_text(&cursor, piece->next);
    } while (cursor.size > 0);
    (void)fputs("</user>\n", e->file);
    e->count++;
}

static void portable_export_named(struct portable_export *e, const char *name)
{
    Presenced__Admin__V1__GetUserRequest request = PRESENCED__ADMIN__V1__GET_USER_REQUEST__INIT;
    request.user = (char *)(uintptr_t)name;
    CLEANUP(cli_command_release)
    Presenced__Admin__V1__User *user =
        cli_command_call(e->command, SERVICE "Get", &request.base,
                         &presenced__admin__v1__user__descriptor, &e->exit_code);
    if (user)
        portable_export_user(e, user->user);
}

/* Writes the users of one domain. Sets next to the least other domain after `after`, or empties
 * it. */
static void portable_export_domain(struct portable_export *e, struct span domain,
                                   struct span own, struct span after, struct strbuf *next)
{
    strbuf_clear(next);
    CLEANUP(strbuf_done) struct strbuf token = {0};
    strbuf_add_text(&token, "");
    do {
        Presenced__Admin__V1__ListUsersRequest request =
            PRESENCED__ADMIN__V1__LIST_USERS_REQUEST__INIT;
        request.page_size = PORTABLE_PAGE;
        request.page_token = token.data;
        CLEANUP(cli_command_release)
        Presenced__Admin__V1__ListUsersResponse *page = cli_command_call(
            e->command, SERVICE "List", &request.base,
            &presenced__admin__v1__list_users_response__descriptor, &e->exit_code);
        for (size_t i = 0; page && i < page->n_users && e->exit_code == CLI_EXIT_OK; i++) {
            const struct span other = portable_domain_of(page->users[i]->user);
            if (span_equal(other, domain)) {
                portable_export_user(e, page->users[i]->user);
            } else if (!span_equal(other, own) && span_compare(other, after) > 0 &&
                       (next->size == 0 || span_compare(other, strbuf_span(next)) < 0)) {
                strbuf_clear(next);
                strbuf_add(next, other);
            }
        }
        strbuf_clear(&token);
        strbuf_add_text(&token, page ? page->next_page_token : "");
    } while (token.size > 0 && e->exit_code == CLI_EXIT_OK);
}

/* One <host> for each domain, the default one first. */
static void portable_export_all(struct portable_export *e, struct span own)
{
    CLEANUP(strbuf_done) struct strbuf domain = {0}, next = {0};
    portable_export_domain(e, own, own, SPAN(""), &next);
    while (next.size > 0 && e->exit_code == CLI_EXIT_OK) {
        strbuf_clear(&domain);
        strbuf_add(&domain, strbuf_span(&next));
        portable_export_domain(e, strbuf_span(&domain), own, strbuf_span(&domain), &next);
    }
}

/* The default domain; empty when the cluster cannot be asked. */
static void portable_domain(struct portable_export *e, struct strbuf *out)
{
    Presenced__Admin__V1__GetClusterStatusRequest request =
        PRESENCED__ADMIN__V1__GET_CLUSTER_STATUS_REQUEST__INIT;
    CLEANUP(cli_command_release)
    Presenced__Admin__V1__ClusterStatus *status = cli_command_call(
        e->command, "/presenced.admin.v1.ClusterService/GetStatus", &request.base,
        &presenced__admin__v1__cluster_status__descriptor, &e->exit_code);
    strbuf_add_text(out, status ? status->domain : "");
}

/* FILE is for its owner alone: it holds what passwords are checked with. */
static int portable_export(struct cli_command *command, bool is_archive_only)
{
    struct portable_export e = {.command = command, .is_archive_only = is_archive_only};
    CLEANUP(strbuf_done) struct strbuf domain = {0};
    const char *path = command->args[0];
    const int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    e.file = fd < 0 ? NULL : fdopen(fd, "w");
    if (!e.file) {
        cli_output_error("name a file that does not exist yet", "%s: %s", path,
                         strerror(errno));
        return CLI_EXIT_USAGE;
    }
    portable_domain(&e, &domain);
    (void)fputs("<?xml version='1.0' encoding='UTF-8'?>\n<server-data xmlns='" PORTABLE_NS "'>",
                e.file);
    portable_open_host(&e, strbuf_span(&domain));
    for (size_t i = 1; i < command->arg_count && e.exit_code == CLI_EXIT_OK; i++)
        portable_export_named(&e, command->args[i]);
    if (command->arg_count == 1 && e.exit_code == CLI_EXIT_OK)
        portable_export_all(&e, strbuf_span(&domain));
    strbuf_done(&e.host);
    (void)fputs("</host></server-data>\n", e.file);
    const bool is_cut = ferror(e.file);
    if ((fclose(e.file) != 0 || is_cut) && e.exit_code == CLI_EXIT_OK) {
        cli_output_error(NULL, "%s: %s", path, strerror(errno));
        return CLI_EXIT_REFUSED;
    }
    if (e.exit_code != CLI_EXIT_OK)
        return e.exit_code;
    if (command->format == CLI_JSON || command->format == CLI_YAML)
        cli_output_json(json_pack("{s:I}", "users", (json_int_t)e.count), command->format);
    else
        (void)printf("%zu users written to %s\n", e.count, path);
    return e.exit_code;
}

int cli_xep0227_export(struct cli_command *command)
{
    return portable_export(command, false);
}

int cli_xep0227_archive(struct cli_command *command)
{
    return portable_export(command, true);
}

/* ---- Import: one user ----------------------------------------------------------------- */

struct portable_import {
    struct cli_command *command;
    struct strbuf user; /* whose turn it is; "" : nobody's */
    struct strbuf batch;
    bool is_new;
    size_t users, taken, refused;
    int exit_code;
};

static void portable_send(struct portable_import *in)
{
    if (in->user.size == 0 || (in->batch.size == 0 && !in->is_new))
        return;
    Presenced__Admin__V1__RestoreUserRequest request =
        PRESENCED__ADMIN__V1__RESTORE_USER_REQUEST__INIT;
    request.user = in->user.data;
    request.xml = (ProtobufCBinaryData){in->batch.size, (uint8_t *)in->batch.data};
    request.is_new = in->is_new;
    int exit_code = CLI_EXIT_OK;
    CLEANUP(cli_command_release)
    Presenced__Admin__V1__RestoreUserResponse *answer =
        cli_command_call(in->command, SERVICE "Restore", &request.base,
                         &presenced__admin__v1__restore_user_response__descriptor, &exit_code);
    strbuf_clear(&in->batch);
    in->is_new = false;
    if (!answer) {
        in->exit_code = exit_code;
        strbuf_clear(&in->user); /* what follows of it is passed over */
        return;
    }
    in->taken += answer->taken;
    in->refused += answer->n_refused;
    for (size_t i = 0; i < answer->n_refused; i++)
        (void)fprintf(stderr, "%s: %s\n", in->user.data, answer->refused[i]);
}

static void portable_add(struct portable_import *in, const struct xml_node *n)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    xml_writer_node(&text, n, SPAN(PORTABLE_NS));
    if (text.size > PORTABLE_CALL_MAX) {
        (void)fprintf(stderr, "%s: <%.*s/> is too large\n", in->user.data, SPAN_ARG(n->name));
        in->refused++;
        return;
    }
    if (in->batch.size + text.size > PORTABLE_BATCH)
        portable_send(in);
    strbuf_add(&in->batch, strbuf_span(&text));
}

/* Of what can be long each thing inside goes with an element around it of its own. */
static void portable_add_parts(struct portable_import *in, const struct xml_node *n)
{
    struct xml_node around = *n;
    for (struct xml_node *part = n->first_child; part; part = part->next) {
        struct xml_node one = *part;
        one.next = NULL;
        around.first_child = around.last_child = &one;
        if (part->kind == XML_NODE_ELEMENT)
            portable_add(in, &around);
    }
}

static void portable_add_child(struct portable_import *in, const struct xml_node *n)
{
    if (in->user.size == 0)
        return;
    if (xml_node_is(n, "archive", NULL) || xml_node_is(n, "offline-messages", NULL))
        portable_add_parts(in, n);
    else
        portable_add(in, n);
}

/* An account with a password in the clear is made like any other. */
static void portable_begin(struct portable_import *in, const struct xml_node *user,
                           struct span host)
{
    const struct span password = xml_node_attr(user, "password");
    strbuf_clear(&in->user);
    strbuf_printf(&in->user, "%.*s@%.*s", SPAN_ARG(xml_node_attr(user, "name")),
                  SPAN_ARG(host));
    in->users++;
    in->is_new = password.size == 0;
    if (in->is_new)
        return;
    CLEANUP(strbuf_wipe) struct strbuf text = {0};
    Presenced__Admin__V1__CreateUserRequest request =
        PRESENCED__ADMIN__V1__CREATE_USER_REQUEST__INIT;
    strbuf_add(&text, password);
    request.user = in->user.data;
    request.password = text.data;
    CLEANUP(cli_command_release)
    Presenced__Admin__V1__User *made =
        cli_command_call(in->command, SERVICE "Create", &request.base,
                         &presenced__admin__v1__user__descriptor, &in->exit_code);
    if (!made)
        strbuf_clear(&in->user);
}

static void portable_take_user(struct portable_import *in, const struct xml_node *user,
                               struct span host)
{
    portable_begin(in, user, host);
    /* The credentials first: the account is made with them. */
    const struct xml_node *n = xml_node_child(user, "scram-credentials", NULL);
    for (; n; n = xml_node_next(n, "scram-credentials", NULL))
        portable_add_child(in, n);
    portable_send(in);
    for (n = xml_node_child(user, NULL, NULL); n; n = xml_node_next(n, NULL, NULL))
        if (!xml_node_is(n, "scram-credentials", NULL))
            portable_add_child(in, n);
    portable_send(in);
}

/* ---- Import: files -------------------------------------------------------------------- */

static int portable_take_file(struct portable_import *in, const char *path, struct span host,
                              int depth);

/* An include names a file beside this one, or below. */
static void portable_include(struct portable_import *in, const struct xml_node *n,
                             const char *path, struct span host, int depth)
{
    const struct span href = xml_node_attr(n, "href");
    const char *slash = strrchr(path, '/');
    CLEANUP(strbuf_done) struct strbuf file = {0};
    if (slash)
        strbuf_add(&file, span_of(path, (size_t)(slash + 1 - path)));
    const size_t folder_size = file.size;
    strbuf_add(&file, href);
    if (href.size == 0 || href.ptr[0] == '/' || strstr(file.data + folder_size, "../") ||
        depth == PORTABLE_FILES_MAX) {
        cli_output_error(NULL, "%s: the include of \"%.*s\" is not allowed", path,
                         SPAN_ARG(href));
        in->exit_code = CLI_EXIT_REFUSED;
        return;
    }
    (void)portable_take_file(in, file.data, host, depth + 1);
}

static void portable_take(struct portable_import *in, const struct xml_node *n,
                          const char *path, struct span host, int depth)
{
    if (xml_node_is(n, "include", PORTABLE_INCLUDE)) {
        portable_include(in, n, path, host, depth);
    } else if (xml_node_is(n, "user", NULL)) {
        portable_take_user(in, n, host);
    } else if (xml_node_is(n, "host", NULL)) {
        const struct span jid = xml_node_attr(n, "jid");
        for (const struct xml_node *c = xml_node_child(n, NULL, NULL); c;
             c = xml_node_next(c, NULL, NULL))
            portable_take(in, c, path, jid, depth);
    }
}

/* One event of a file. The root may be of a server, a host or a user. */
static bool portable_event(struct portable_import *in, const struct xml_reader_event *e,
                           const char *path, struct strbuf *host, struct xml_node *root,
                           int depth)
{
    if (e->kind == XML_READER_FAILED) {
        cli_output_error(NULL, "%s: not a valid XEP-0227 file: %s", path, e->why);
        in->exit_code = CLI_EXIT_REFUSED;
        return false;
    }
    if (e->kind == XML_READER_OPENED && xml_node_is(e->node, "host", NULL)) {
        strbuf_clear(host);
        strbuf_add(host, xml_node_attr(e->node, "jid"));
    } else if (e->kind == XML_READER_OPENED && xml_node_is(e->node, "user", NULL)) {
        portable_begin(in, e->node, strbuf_span(host));
        root->kind = XML_NODE_TEXT; /* its children follow one by one */
    } else if (e->kind == XML_READER_ELEMENT && root->kind == XML_NODE_TEXT) {
        portable_add_child(in, e->node);
    } else if (e->kind == XML_READER_ELEMENT) {
        portable_take(in, e->node, path, strbuf_span(host), depth);
    }
    return e->kind != XML_READER_CLOSED;
}

static int portable_take_file(struct portable_import *in, const char *path, struct span host,
                              int depth)
{
    struct xml_reader_limits limits = xml_reader_limits_standard;
    CLEANUP(strbuf_done) struct strbuf name = {0};
    struct xml_node root = {0};
    struct xml_reader_event e;
    char bytes[65536];
    size_t got = 0;
    bool is_going = true;
    FILE *file = fopen(path, "r");
    if (!file) {
        cli_output_error(NULL, "%s: %s", path, strerror(errno));
        in->exit_code = CLI_EXIT_USAGE;
        return in->exit_code;
    }
    limits.element_size = PORTABLE_HOST_MAX;
    limits.node_count = PORTABLE_NODES_MAX;
    limits.tag_size = PORTABLE_CALL_MAX;
    strbuf_add(&name, host);
    struct xml_reader *reader = xml_reader_new(&limits, 0);
    while (is_going && (got = fread(bytes, 1, sizeof(bytes), file)) > 0) {
        xml_reader_feed(reader, span_of(bytes, got));
        while (is_going && xml_reader_next(reader, &e) == 1)
            is_going = portable_event(in, &e, path, &name, &root, depth);
    }
    portable_send(in); /* the rest of a user's own file */
    xml_reader_free(reader);
    (void)fclose(file);
    return in->exit_code;
}

int cli_xep0227_import(struct cli_command *command)
{
    struct portable_import in = {.command = command};
    (void)portable_take_file(&in, command->args[0], SPAN(""), 1);
    strbuf_done(&in.user);
    strbuf_wipe(&in.batch);
    (void)printf("%zu users: %zu items imported, %zu refused\n", in.users, in.taken,
                 in.refused);
    return in.exit_code;
}
