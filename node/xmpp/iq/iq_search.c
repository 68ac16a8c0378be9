/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/iq/iq_search.h"

#include <stdlib.h>

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/directory/directory_index.h"
#include "cluster/services/directory/directory_sync.h"
#include "cluster/services/directory/directory_user.h"
#include "node/im/core/im.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "proto/xmpp/ext/search_stanza.h"

struct search {
    struct pool_job job;
    struct im_worker *worker;
    const struct statedb_view *view;
    bool has_session; /* otherwise a component asks */
    char session_id[SESSION_ID_SIZE];
    struct strbuf ticket;
    struct arena arena;
    struct directory_index_query query;
    struct xml_node *result;
    uint64_t took_us;
    int rc;
};

static struct span search_copy(struct search *search, const char *text, const char *otherwise)
{
    return arena_copy(&search->arena, span_text(text[0] ? text : otherwise));
}

static void search_add(struct search *search, const struct directory_index_user *user)
{
    static const Store__Person nobody = STORE__PERSON__INIT;
    const Store__Person *person = user->person ? user->person : &nobody;
    const struct search_stanza_person found = {
        .jid = search_copy(search, user->entry->address, ""),
        .name = search_copy(search, person->name, user->entry->display_name),
        .given = search_copy(search, person->given, user->entry->first_name),
        .family = search_copy(search, person->family, user->entry->last_name),
        .nick = search_copy(search, person->nick, ""),
        .email = search_copy(search, person->email, user->entry->mail),
    };
    search_stanza_add(&search->arena, search->result, &found);
}

static void search_work(struct pool_job *job)
{
    CLEANUP(arena_done) struct arena scratch = {0};
    struct search *search = CONTAINER_OF(job, struct search, job);
    struct directory_index_result found;
    const uint64_t began_us = monoclock_us();

    search->rc = directory_index_search(search->view, &search->query, &search->arena, &found);
    for (size_t i = 0; search->rc >= 0 && i < found.count; i++) {
        struct directory_index_user user;
        search->rc = directory_index_read(search->view, found.addresses[i], &scratch, &user);
        if (search->rc == 1)
            search_add(search, &user);
        arena_reset(&scratch);
    }
    search->took_us = monoclock_us() - began_us - found.waited_us;
}

static void search_free(struct message *message)
{
    struct search *search = CONTAINER_OF(message, struct search, job.done);
    strbuf_done(&search->ticket);
    arena_done(&search->arena);
    free(search);
}

/* NULL if it has ended. */
static struct session *search_session(const struct search *search)
{
    const struct im_worker *w = search->worker;
    return w->is_open && search->has_session
               ? hashmap_find(&w->sessions, span_of(search->session_id, SESSION_ID_SIZE))
               : NULL;
}

static void search_worked(struct message *message, void *owner)
{
    const struct search *search = CONTAINER_OF(message, struct search, job.done);
    const struct span ticket = strbuf_span(&search->ticket);
    struct im_worker *w = search->worker;
    struct session *s = search_session(search);
    (void)owner;

    if (s && search->rc < 0)
        xmpp_iq_refuse(s, ticket, STANZA_ERROR_INTERNAL_SERVER_ERROR);
    else if (s)
        xmpp_iq_accept(s, ticket, search->result);
    else if (w->is_open && !search->has_session)
        xmpp_iq_answer_remote(w, ticket, search->rc < 0 ? NULL : search->result);
    s = search_session(search);
    struct xmpp_session *f = s && s->frontend ? s->arg : NULL;
    if (f && f->share.is_working)
        f->share.worked(f, search->took_us);
    search_free(message);
    w->pending--;
    im_worker_settled(w);
}

/* Users whose profile has the words come first, then those with another matching name, address
 * or number. */
static void search_want(struct search *search, const struct search_stanza *wanted)
{
    struct directory_terms_clause *clauses = search->query.clauses;
    struct arena *arena = &search->arena;
    const size_t count = wanted->words.count ? DIRECTORY_INDEX_CLAUSES_MAX : 1;

    search->query.order =
        wanted->words.count ? DIRECTORY_INDEX_BY_TERM : DIRECTORY_INDEX_BY_CLAUSE;
    if (wanted->words.count > 0) {
        directory_terms_want_words(clauses, DIRECTORY_TERMS_PROFILE_WORD, &wanted->words,
                                   arena);
        directory_terms_want_text(clauses + 1, wanted->text, arena);
    } else {
        directory_terms_want_value(clauses + 1, DIRECTORY_TERMS_ID, wanted->user, false, arena);
    }
    for (size_t i = 0; wanted->user.size > 0 && i < count; i++)
        directory_terms_want_value(clauses + i, DIRECTORY_TERMS_ADDRESS, wanted->user, false,
                                   arena);
}

static void search_start(struct xmpp_iq *iq, const struct search_stanza *wanted, size_t max)
{
    struct search *search = mem_zeroed(1, sizeof(*search));

    *search =
        (struct search){.job = {.done = {.deliver = search_worked, .discard = search_free},
                                .work = search_work,
                                .home = im_worker_loop(iq->worker)},
                        .worker = iq->worker,
                        .view = xmpp_iq_view(iq),
                        .query = {.without = DIRECTORY_INDEX_DISABLED | DIRECTORY_INDEX_NO_IM,
                                  .skips_total = true,
                                  .max = max}};
    search->query.reader = arena_copy(&search->arena, iq->requester);
    search->has_session = iq->xmpp != NULL;
    if (iq->xmpp)
        memcpy(search->session_id, iq->xmpp->session->live.id, SESSION_ID_SIZE);
    xmpp_iq_ticket(iq, &search->ticket);
    search->result = search_stanza_result(&search->arena, wanted->is_form);
    search_want(search, wanted);
    if (directory_index_submit(search->view, &search->job, iq->requester) < 0) {
        search_free(&search->job.done);
        xmpp_iq_fail(iq, STANZA_ERROR_RESOURCE_CONSTRAINT);
        return;
    }
    iq->worker->pending++;
    if (!iq->xmpp)
        return;
    iq->xmpp->share.is_working = true;
    session_handled(iq->xmpp->session, iq->n);
}

static bool search_is_allowed(const struct xmpp_iq *iq, const struct cluster_settings *settings)
{
    switch (settings->search_allowed) {
    case CLUSTER_SETTINGS_SEARCH_ALL:
        return true;
    case CLUSTER_SETTINGS_SEARCH_ADMINS:
        return iq->xmpp && !iq->xmpp->login.device_password &&
               directory_user_role(xmpp_iq_view(iq), iq->requester) != RPC_ROLE_UNSET &&
               (iq->xmpp->is_sso ||
                !directory_sync_has_password(xmpp_iq_view(iq), iq->requester));
    default:
        return false;
    }
}

void iq_search_handle(struct xmpp_iq *iq, const struct xml_node *payload)
{
    struct search_stanza wanted;
    struct cluster_settings settings;
    cluster_settings_get(&settings, xmpp_iq_view(iq));
    if (!search_is_allowed(iq, &settings)) {
        xmpp_iq_fail(iq, settings.search_allowed == CLUSTER_SETTINGS_SEARCH_ADMINS
                             ? STANZA_ERROR_FORBIDDEN
                             : STANZA_ERROR_SERVICE_UNAVAILABLE);
        return;
    }
    if (iq->stanza->type == STANZA_GET) {
        xmpp_iq_result(iq, search_stanza_form(iq->arena));
        return;
    }
    if (!search_stanza_parse(payload, iq->arena, &wanted)) {
        /* An empty query would match all users. */
        xmpp_iq_fail(iq, STANZA_ERROR_NOT_ACCEPTABLE);
        return;
    }
    search_start(iq, &wanted, settings.search_results_max);
}
