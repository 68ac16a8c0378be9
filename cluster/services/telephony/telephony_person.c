/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/telephony/telephony_person.h"

#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/login/login_reason.h"
#include "cluster/services/oauth/oauth_sharing.h"
#include "cluster/services/telephony/telephony_remote.h"
#include "cluster/services/telephony/telephony_sync.h"
#include "proto/rpc/rpc_message.h"
#include "proto/xml/xml_builder.h"

struct person_query {
    struct telephony_person *person;
    const Admin__TelephonyCluster *cluster;
};

static void person_query_release(struct telephony_person *person)
{
    if (--person->waiting_count == 0)
        person->done(person->call);
}

static Admin__PersonTelephony *person_query_add(const struct person_query *w, const char *state,
                                                const char *text)
{
    struct arena *arena = &w->person->call->arena;
    Admin__PersonDetails *details = w->person->details;
    Admin__PersonTelephony *row = RPC_MESSAGE_NEW(arena, admin__person_telephony);
    size_t at = details->n_telephony++;

    row->cluster = w->cluster->name;
    row->address = w->cluster->address;
    row->state = utf8_printable(state, arena);
    row->text = utf8_printable(text, arena);
    for (; at > 0 && strcmp(details->telephony[at - 1]->cluster, row->cluster) > 0; at--)
        details->telephony[at] = details->telephony[at - 1];
    details->telephony[at] = row;
    return row;
}

static void person_query_add_silent(const struct person_query *w, const char *why)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    strbuf_printf(&text, "The cluster cannot be asked: %s.", why);
    (void)person_query_add(w, TELEPHONY_PERSON_UNREACHABLE, text.data);
}

static Admin__LoginEvent *person_query_event(const struct person_query *w,
                                             const struct xml_node *login)
{
    struct arena *arena = &w->person->call->arena;
    Admin__LoginEvent *e = RPC_MESSAGE_NEW(arena, admin__login_event);

    e->time_us = strtoull(telephony_remote_text(login, "time"), NULL, 10);
    e->first_us = strtoull(telephony_remote_text(login, "first"), NULL, 10);
    e->count = (uint32_t)strtoul(telephony_remote_text(login, "count"), NULL, 10);
    e->name = utf8_printable(telephony_remote_text(login, "name"), arena);
    e->protocol = utf8_printable(telephony_remote_text(login, "protocol"), arena);
    e->mechanism = utf8_printable(telephony_remote_text(login, "mechanism"), arena);
    e->address = utf8_printable(telephony_remote_text(login, "address"), arena);
    e->node = utf8_printable(telephony_remote_text(login, "node"), arena);
    e->text = e->reason = utf8_printable(telephony_remote_text(login, "reason"), arena);
    e->is_success = !e->reason[0];
    e->account = w->person->details->entry->address;
    e->account_id = w->person->details->entry->uuid;
    e->cluster = w->cluster->name;
    for (int i = 0; i < LOGIN_REASON_COUNT; i++) {
        const struct login_reason_row *row = login_reason_row((enum login_reason)i);
        if (strcmp(row->code, e->reason) != 0)
            continue;
        e->text = UNCONST(row->text);
        e->advice = UNCONST(row->advice);
    }
    return e;
}

static void person_query_user_answered(const struct telephony_remote_reply *reply, void *arg)
{
    const struct person_query *w = arg;
    struct rpc_call *call = w->person->call;
    const struct xml_node *user =
        reply->result ? xml_node_child(reply->result, "user", NULL) : NULL;
    const struct oauth_sharing_user named = {
        user ? telephony_remote_text(user, "userid") : "",
        user ? telephony_remote_text(user, "directoryUri") : "", ""};
    Admin__EndUser *local = NULL;

    if (!user && !reply->is_not_found)
        person_query_add_silent(w, reply->result ? "its answer has no user" : reply->reason);
    else if (user && (oauth_sharing_find_user(services_context_view(call), &named, &call->arena,
                                              &local) != 1 ||
                      strcmp(local->address, w->person->details->entry->address) != 0))
        (void)person_query_add(w, TELEPHONY_PERSON_OTHER,
                               "Another person has this user ID there.");
    else if (user && telephony_remote_is_at_home(user))
        (void)person_query_add(
            w, TELEPHONY_PERSON_ACTIVE,
            "This is the user's home cluster; look there for failed logins.");
    else if (user)
        (void)person_query_add(w, login_reason_row(LOGIN_REASON_NOT_HOME)->code,
                               "The user is inactive there, or has another home cluster.");
    person_query_release(w->person);
}

static void person_query_logins_answered(const struct telephony_remote_reply *reply, void *arg)
{
    struct person_query *w = arg;
    struct telephony_person *person = w->person;
    struct http_client *client = telephony_sync_client(services_context_of(person->call));
    const char *state = reply->result ? telephony_remote_text(reply->result, "state") : "";

    if (!state[0] && !reply->is_not_found && client &&
        (reply->result || reply->status == TELEPHONY_REMOTE_UNSUPPORTED)) {
        telephony_remote_get_user(client, w->cluster, person->details->entry->name,
                                  person_query_user_answered, w);
        return;
    }
    if (state[0])
        person_query_add(w, state, telephony_remote_text(reply->result, "text"))->has_logins =
            true;
    else if (!reply->is_not_found)
        person_query_add_silent(w, reply->reason);
    const struct xml_node *login =
        state[0] ? xml_node_child(reply->result, "login", NULL) : NULL;
    for (size_t n = 0; login && n < TELEPHONY_PERSON_EVENTS_MAX; n++) {
        person->logins.events[person->logins.n_events++] = person_query_event(w, login);
        login = xml_node_next(login, "login", NULL);
    }
    person_query_release(person);
}

static void person_query_ask(struct person_query *w, struct http_client *client)
{
    CLEANUP(xml_builder_done) struct xml_builder arguments = {0};
    const Admin__PersonDetails *details = w->person->details;

    xml_builder_leaf(&arguments, "userid", details->entry->name);
    xml_builder_leaf(&arguments, "directoryUri", details->entry->directory_uri);
    xml_builder_leaf(
        &arguments, "ldapId",
        oauth_sharing_ldap_id(services_context_view(w->person->call), details->entry->ldap_id));
    xml_builder_leaf_bool(&arguments, "withLogins", details->has_history);
    w->person->waiting_count++;
    telephony_remote_ask(client, w->cluster, "getUserLogins",
                         arena_text(&w->person->call->arena, xml_builder_finish(&arguments)),
                         TELEPHONY_REMOTE_LOOKUP_MS, person_query_logins_answered, w);
}

void telephony_person_ask(struct telephony_person *person)
{
    struct rpc_call *call = person->call;
    struct http_client *client = telephony_sync_client(services_context_of(call));
    Admin__TelephonyCluster **clusters = NULL;
    size_t count = 0;

    (void)OBJECT_ALL(services_context_view(call), kinds_telephony_cluster, &call->arena,
                     &clusters, &count);
    admin__login_list__init(&person->logins);
    person->logins.events =
        arena_zeroed(&call->arena, (count * TELEPHONY_PERSON_EVENTS_MAX + 1) * sizeof(void *));
    person->details->telephony = arena_zeroed(&call->arena, (count + 1) * sizeof(void *));
    person->waiting_count = 1;
    for (size_t i = 0; i < count; i++) {
        struct person_query *w = arena_zeroed(&call->arena, sizeof(*w));
        *w = (struct person_query){person, clusters[i]};
        if (clusters[i]->learned_from[0])
            person->has_learned = true;
        else if (!client || telephony_remote_has_refused(clusters[i]))
            person_query_add_silent(w, client ? "it refuses the AXL user"
                                              : "this node is stopping");
        else
            person_query_ask(w, client);
    }
    person_query_release(person);
}
