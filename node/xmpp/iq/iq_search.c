/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/iq/iq_search.h"

#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "cluster/services/config/cluster_settings.h"
#include "node/im/core/im.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "node/xmpp/iq/iq_command.h"
#include "proto/xmpp/ext/search_stanza.h"
#include "replication/read/read.h"
#include "replication/read/read_account.h"
#include "replication/read/read_peer.h"

/* Users scanned per request, which takes a few milliseconds. */
enum { SEARCH_LOOKS_MAX = 1000 };

struct search {
    struct xmpp_iq *iq;
    const struct search_stanza *wanted;
    struct xml_node *result;
    struct hashmap seen;
    uint32_t left; /* results that may still be added */
    size_t remote_looks;
};

static bool search_has_word(const Store__Person *person, struct span beginning)
{
    for (size_t i = 0; person && i < person->n_words; i++)
        if (span_has_prefix(span_text(person->words[i]), beginning))
            return true;
    return false;
}

static bool search_is_meant(const struct search *search, struct span user,
                            const Store__UserRow *row)
{
    const struct search_stanza *wanted = search->wanted;
    if (row->is_disabled || row->is_im_disabled || !span_has_prefix(user, wanted->user))
        return false;
    for (size_t i = 0; i < wanted->words.count; i++)
        if (!search_has_word(row->person, wanted->words.words[i]))
            return false;
    return true;
}

static struct span search_copy(const struct search *search, const char *text)
{
    return arena_copy(search->iq->arena, span_text(text));
}

/* Adds a matching user, unless already added. Returns false when the result is full. */
static bool search_look(struct search *search, struct span user, const Store__UserRow *row)
{
    static const Store__Person nobody = STORE__PERSON__INIT;
    const Store__Person *person = row->person ? row->person : &nobody;
    if (!search_is_meant(search, user, row) || hashmap_set(&search->seen, user, search))
        return true;
    const struct search_stanza_person found = {
        .jid = arena_copy(search->iq->arena, user),
        .name = search_copy(search, person->name),
        .given = search_copy(search, person->given),
        .family = search_copy(search, person->family),
        .nick = search_copy(search, person->nick),
        .email = search_copy(search, person->email),
    };
    search_stanza_add(search->iq->arena, search->result, &found);
    return --search->left > 0;
}

static bool search_word(struct span user, void *arg)
{
    struct search *search = arg;
    Store__UserRow *row = NULL;
    if (read_user(xmpp_iq_view(search->iq), user, &row) != 1)
        return true;
    const bool has_room = search_look(search, user, row);
    store__user_row__free_unpacked(row, NULL);
    return has_room;
}

/* Users are sorted by name, so the scan ends at the first one without the prefix. */
static bool search_user(struct span user, const Store__UserRow *row, void *arg)
{
    struct search *search = arg;
    return span_has_prefix(user, search->wanted->user) && search_look(search, user, row);
}

static bool search_remote(uint64_t peer, const Peering__DirectoryEntry *entry, void *arg)
{
    struct search *search = arg;
    Store__UserRow row = STORE__USER_ROW__INIT;
    (void)peer;
    row.is_disabled = entry->is_hidden;
    row.person = entry->person;
    return search_look(search, span_text(entry->address), &row) &&
           ++search->remote_looks < SEARCH_LOOKS_MAX;
}

/* Local users come first. */
static int search_run(struct search *search)
{
    const struct search_stanza *wanted = search->wanted;
    const struct statedb_view *view = xmpp_iq_view(search->iq);
    const bool has_words = wanted->words.count > 0;
    const int rc = has_words
                       ? read_account_word(view, wanted->words.words[0], SEARCH_LOOKS_MAX,
                                           search_word, search)
                       : read_users(view, wanted->user, SEARCH_LOOKS_MAX, search_user, search);
    if (search->left > 0 && has_words)
        read_peer_search(view, READ_PEER_WORD, wanted->words.words[0], search_remote, search);
    else if (search->left > 0)
        read_peer_entries(view, PEERING__DIRECTORY_ENTRY__KIND__USER, wanted->user,
                          search_remote, search);
    return rc;
}

static bool search_is_allowed(const struct xmpp_iq *iq, const struct cluster_settings *settings)
{
    switch (settings->search_allowed) {
    case CLUSTER_SETTINGS_SEARCH_ALL:
        return true;
    case CLUSTER_SETTINGS_SEARCH_ADMINS:
        return iq_command_role(iq) != RPC_ROLE_UNSET;
    default:
        return false;
    }
}

void iq_search_handle(struct xmpp_iq *iq, const struct xml_node *payload)
{
    struct search_stanza wanted;
    struct cluster_settings settings;
    (void)cluster_settings_load(&settings, xmpp_iq_view(iq));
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
    struct search search = {.iq = iq,
                            .wanted = &wanted,
                            .result = search_stanza_result(iq->arena, wanted.is_form),
                            .left = settings.search_results_max};
    const int rc = search_run(&search);
    hashmap_done(&search.seen);
    if (rc < 0)
        xmpp_iq_fail(iq, STANZA_ERROR_INTERNAL_SERVER_ERROR);
    else
        xmpp_iq_result(iq, search.result);
}
