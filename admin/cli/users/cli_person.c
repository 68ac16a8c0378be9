/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/users/cli_person.h"

#include <stdio.h>

#include "admin/cli/core/cli_object.h"
#include "admin/cli/core/cli_retention.h"
#include "admin/cli/users/cli_login.h"
#include "base/util/cleanup.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "presenced/admin/v1/calendar.rpc.h"
#include "presenced/admin/v1/person.rpc.h"
#include "presenced/admin/v1/push.rpc.h"
#include "presenced/admin/v1/sip.rpc.h"
#include "proto/rpc/object/object_value.h"
#include "proto/rpc/rpc_json.h"
#include "proto/rpc/rpc_message.h"
#include "proto/rpc/rpc_status.h"

enum { PERSON_LOGIN_ROWS = 15 };

typedef Admin__PersonDetails person_details;

static void person_line(const char *label, const char *text)
{
    if (text[0])
        cli_output_line("%-11s %s", label, text);
}

/* ---- The parts that have calls of their own --------------------------------------------- */

static void person_print_sessions(const void *answer)
{
    const Admin__ListSessionsResponse *list = answer;
    char since[CLI_OUTPUT_CELL];
    for (size_t i = 0; i < list->n_sessions; i++) {
        const Admin__Session *s = list->sessions[i];
        cli_output_line("session     %s: %s on %s%s%s, since %s", s->resource,
                        s->is_online ? "online" : "disconnected", s->node,
                        s->address[0] ? " from " : "", s->address,
                        cli_output_time(since, s->since_us));
    }
}

static void person_print_registrations(const void *answer)
{
    const Admin__SipRecordList *list = answer;
    for (size_t i = 0; i < list->n_records; i++) {
        const Admin__SipRecord *r = list->records[i];
        cli_output_line("sip device  %s on %s from %s (%s)",
                        r->user_agent[0] ? r->user_agent : r->contact, r->node, r->source,
                        r->transport);
    }
}

static void person_print_push(const void *answer)
{
    const Admin__PushDeviceList *list = answer;
    for (size_t i = 0; i < list->n_devices; i++) {
        const Admin__PushDevice *d = list->devices[i];
        cli_output_line("push device %s by %s%s%s", d->resource,
                        d->app[0] ? d->app : d->service, d->last_error[0] ? ": " : "",
                        d->last_error);
    }
}

static void person_print_publications(const void *answer)
{
    const Admin__SipRecordList *list = answer;
    for (size_t i = 0; i < list->n_records; i++)
        cli_output_line("phone       %s, from %s", list->records[i]->state,
                        list->records[i]->source);
}

static void person_print_calendar(const void *answer)
{
    const Admin__CalendarUser *c = answer;
    cli_output_line("calendar    %s, from %s%s%s", c->state, c->server, c->error[0] ? ": " : "",
                    c->error);
}

static void person_print_rooms(const void *answer)
{
    const Admin__ListRoomsResponse *list = answer;
    for (size_t i = 0; i < list->n_rooms; i++) {
        const Admin__RoomRelation *relation = list->rooms[i]->relation;
        if (relation)
            cli_output_line("room        %s: affiliation %s%s", list->rooms[i]->room,
                            relation->affiliation, relation->is_present ? ", present" : "");
    }
    if (list->next_page_token[0])
        person_line("room", "and more: presencectl room list --user USER");
}

static const struct person_part {
    const char *key;  /* in the JSON output */
    const char *list; /* the response's key that becomes its value; NULL: the whole response */
    const struct rpc_signature *method;
    void (*print)(const void *answer);
} person_parts[] = {
    {"xmppSessions", "sessions", RPC_SIGNATURE(SessionService_List), person_print_sessions},
    {"sipRegistrations", "records", RPC_SIGNATURE(SipService_ListRegistrations),
     person_print_registrations},
    {"pushDevices", "devices", RPC_SIGNATURE(PushDeviceService_ListOfUser), person_print_push},
    {"phonePresence", "records", RPC_SIGNATURE(SipService_ListPublications),
     person_print_publications},
    {"calendar", NULL, RPC_SIGNATURE(CalendarService_GetUser), person_print_calendar},
    {"rooms", "rooms", RPC_SIGNATURE(RoomService_List), person_print_rooms},
};

/* Prints a part, or adds it to the document. One that this cluster or this caller cannot have
 * is left out. */
static void person_add_part(struct cli_command *command, const struct person_part *part,
                            const person_details *p, json_t *document)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(cli_client_reply_done) struct cli_reply reply = {0};
    ProtobufCMessage *request = rpc_message_new(&arena, part->method->in);
    const bool is_calendar = part->print == person_print_calendar;

    if (is_calendar && !(p->entry->calendar_presence && p->has_history))
        return;
    *(char **)object_value_at(request, "user") = p->account->user;
    (void)cli_client_call(command->client, part->method, request, &reply);
    if (reply.status == RPC_STATUS_OK && document) {
        json_t *answer = rpc_json_of(reply.answer);
        (void)json_object_set(document, part->key,
                              part->list ? json_object_get(answer, part->list) : answer);
        json_decref(answer);
    } else if (reply.status == RPC_STATUS_OK) {
        part->print(reply.answer);
    } else if (is_calendar || (reply.status != RPC_STATUS_PERMISSION_DENIED &&
                               reply.status != RPC_STATUS_FAILED_PRECONDITION)) {
        cli_output_error(NULL, "warning: %s: %s", part->key, strbuf_span(&reply.message).ptr);
    }
}

/* ---- The account and its entry ---------------------------------------------------------- */

static void person_print_list(const char *label, char *const *items, size_t count,
                              const char *separator)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    for (size_t i = 0; i < count; i++)
        strbuf_printf(&text, "%s%s", i ? separator : "", items[i]);
    person_line(label, strbuf_span(&text).ptr);
}

static void person_print_entry(const person_details *p)
{
    const Admin__EndUser *e = p->entry;
    char time[CLI_OUTPUT_CELL];

    person_line("user ID", e->name);
    person_line("mail", e->mail);
    person_line("URI", e->directory_uri);
    person_line("UPN", e->user_principal_name);
    person_line("title", e->title);
    person_line("department", e->department);
    person_line("telephone", e->telephone_number);
    person_line("mobile", e->mobile_number);
    person_line("home phone", e->home_number);
    person_line("pager", e->pager_number);
    if (p->ldap)
        cli_output_line("source      LDAP directory %s, last synced %s", p->ldap->directory,
                        p->ldap->synced_us ? cli_output_time(time, p->ldap->synced_us)
                                           : "never");
    else if (e->scim_source[0])
        cli_output_line("source      SCIM source %s", e->scim_source);
    else
        person_line("source", "local");
    person_line("home node", p->home_node[0] ? p->home_node : "none");
    for (size_t i = 0; i < p->n_telephony; i++)
        cli_output_line("telephony   %s (%s): %s", p->telephony[i]->cluster,
                        p->telephony[i]->address, p->telephony[i]->text);
    for (size_t i = 0; i < p->n_lines; i++)
        cli_output_line("line        %s %s", p->lines[i]->number, p->lines[i]->state);
}

static void person_print_archive(const Admin__User *user)
{
    CLEANUP(strbuf_done) struct strbuf earlier = {0};

    person_line("archive", user->archive);
    for (size_t i = 0; i < user->n_hold_cases; i++)
        person_line("hold", user->hold_cases[i][0] ? user->hold_cases[i] : "without a case");
    if (user->n_hold_cases > 0)
        person_line("after holds", user->retention);
    cli_retention_earlier(user->earlier_periods, user->n_earlier_periods, &earlier);
    if (earlier.size > 0)
        person_line("earlier", earlier.data);
}

static void person_print(const person_details *p)
{
    const Admin__User *user = p->account;
    char time[CLI_OUTPUT_CELL];

    person_line("user", user->user);
    if (user->is_guest)
        person_line("guest", "yes; presencectl guest show has the rooms, sponsor and end date");
    person_line("state", p->login->state);
    person_line("login", p->login->text);
    person_line("next step", p->login->hint);
    if (p->entry->not_moved)
        person_line("migration", "not moved yet; messages to this user bounce");
    if (user->move[0])
        cli_output_line("move        waits for %s", user->move);
    person_line("name", user->name);
    person_line("role", user->role[0] ? user->role : "none");
    person_print_entry(p);
    person_line("created", cli_output_time(time, user->created_us));
    person_line("last seen", user->sessions       ? "now"
                             : user->last_seen_us ? cli_output_time(time, user->last_seen_us)
                                                  : "never");
    person_print_list("mechanisms", user->mechanisms, user->n_mechanisms, " ");
    (void)printf("contacts    %u\nwaiting     %u messages\n", user->contacts,
                 user->waiting_messages);
    person_print_archive(user);
    person_print_list("teams", user->teams, user->n_teams, ", ");
    (void)printf("sessions    %u\n", user->sessions);
}

static void person_print_history(const struct cli_command *command, const person_details *p)
{
    if (!p->history) {
        person_line("logins", "need the role helpdesk");
        return;
    }
    if (p->history->n_events == 0)
        person_line("logins", "none since the nodes started; for a mistyped name: presencectl "
                              "login list --failed");
    else
        (void)puts("\nRecent logins:");
    if (p->history->n_events > 0 || p->history->n_silent_nodes > 0)
        cli_login_print(command, p->history,
                        command->format == CLI_WIDE ? SIZE_MAX : PERSON_LOGIN_ROWS);
}

int cli_person_show(struct cli_command *command)
{
    Admin__GetPersonRequest request = ADMIN__GET_PERSON_REQUEST__INIT;
    json_t *document = NULL;

    if (cli_command_flag(command, "entry"))
        return cli_object_show(command);
    request.user = UNCONST(command->args[0]);
    const person_details *p = CLI_CALL(command, PersonService_Get, &request);
    if (!p)
        return command->exit_code;
    if (command->format > CLI_WIDE) { /* the account's keys are at the top level */
        json_t *details = rpc_json_of(&p->base);
        document = rpc_json_of(&p->account->base);
        (void)json_object_del(details, "account");
        (void)json_object_update_missing(document, details);
        json_decref(details);
    } else {
        person_print(p);
    }
    for (size_t i = 0; i < COUNT_OF(person_parts); i++)
        person_add_part(command, &person_parts[i], p, document);
    if (document)
        cli_output_json(document, command->format);
    else
        person_print_history(command, p);
    return CLI_EXIT_OK;
}
