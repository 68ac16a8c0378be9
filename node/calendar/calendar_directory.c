/* SPDX-License-Identifier: Apache-2.0 */
#include "node/calendar/calendar_directory.h"

#include <strings.h>

#include "base/sys/failed_read.h"
#include "base/sys/log.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/directory/directory_user.h"
#include "node/calendar/calendar_poller.h"
#include "node/calendar/calendar_user.h"
#include "node/im/hub/im_hub.h"
#include "proto/rpc/object/kinds_calendar.h"
#include "replication/replica.h"

enum { CALENDAR_SCAN_PAUSE_FACTOR = 10, CALENDAR_SCAN_RETRY_MS = 5000 };

/* Moves the server's source from context->sources to the list, or opens one there. */
static void calendar_keep_source(struct calendar_context *context,
                                 const Admin__CalendarServer *server,
                                 struct calendar_source **list)
{
    struct calendar_source **link = &context->sources;

    while (*link && (strcmp((*link)->server->uuid, server->uuid) != 0 ||
                     (*link)->server->version != server->version))
        link = &(*link)->next;
    struct calendar_source *source =
        *link ? *link : calendar_poller_open(context, server->name);
    if (!source)
        return;
    if (*link)
        *link = source->next;
    source->next = *list;
    for (size_t i = 0; i < CALENDAR_QUEUES; i++)
        source->queues[i].first = NULL;
    source->user_count = source->own_count = 0;
    *list = source;
}

static int calendar_load_sources(struct calendar_context *context,
                                 const struct statedb_view *view)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    Admin__CalendarServer **servers = NULL;
    struct calendar_source *kept = NULL;
    size_t count = 0;
    const int rc = OBJECT_ALL(view, kinds_calendar_server, &arena, &servers, &count);

    while (rc == 0 && count-- > 0)
        if (servers[count]->enabled)
            calendar_keep_source(context, servers[count], &kept);
    for (struct calendar_source *s = context->sources, *next = NULL; s; s = next) {
        next = s->next;
        calendar_poller_close(s);
    }
    context->sources = kept;
    return rc;
}

/* domain NULL: whether it serves the domains that no server names. */
static bool calendar_serves(const Admin__CalendarServer *server, const char *domain)
{
    for (size_t i = 0; domain && i < server->n_domains; i++)
        if (strcasecmp(server->domains[i], domain) == 0)
            return true;
    return !domain && server->n_domains == 0;
}

/* Of a hybrid domain's two servers, Graph comes first. Returns whether there is any. */
static bool calendar_sources_for(const struct calendar_context *context, const char *domain,
                                 struct calendar_source *ret_sources[2])
{
    ret_sources[0] = ret_sources[1] = NULL;
    for (struct calendar_source *source = context->sources; source; source = source->next)
        if (calendar_serves(source->server, domain))
            ret_sources[source->protocol->uses_token ? 0 : 1] = source;
    if (!ret_sources[0])
        ret_sources[0] = STEAL(ret_sources[1]);
    return ret_sources[0] != NULL;
}

static void calendar_set_text(char **field, const char *text)
{
    if (*field && strcmp(*field, text) == 0)
        return;
    free(*field);
    *field = mem_text(text, strlen(text));
}

static void calendar_assign_user(struct calendar_context *context, const Admin__EndUser *entry)
{
    if (!entry->calendar_presence || !directory_user_has_im(entry))
        return;
    const char *mailbox = entry->mail[0]            ? entry->mail
                          : entry->directory_uri[0] ? entry->directory_uri
                                                    : entry->address;
    const char *at = strrchr(mailbox, '@');
    struct calendar_source *sources[2];
    if (!(at && calendar_sources_for(context, at + 1, sources)) &&
        !calendar_sources_for(context, NULL, sources)) {
        context->unassigned_count++;
        return;
    }
    struct calendar_user *user = calendar_user_get(context, entry->address);
    user->source = sources[0];
    user->other = sources[1];
    calendar_set_text(&user->mailbox, mailbox);
    calendar_set_text(&user->user_id, entry->name);
    calendar_set_text(&user->upn, entry->user_principal_name);
}

static int calendar_load(struct calendar_context *context, const struct statedb_view *view)
{
    void *value = NULL;

    for (size_t at = 0; hashmap_next(&context->users, &at, NULL, &value);) {
        struct calendar_user *user = value;
        user->source = user->other = NULL;
        free(STEAL(user->other_error));
        user->is_queued = false;
    }
    context->unassigned_count = 0;
    int rc = calendar_load_sources(context, view);
    if (context->sources)
        DIRECTORY_USER_EACH (entry, view, SPAN(""), &rc)
            calendar_assign_user(context, entry);
    for (size_t at = 0; hashmap_next(&context->users, &at, NULL, &value);) {
        struct calendar_user *user = value;
        user->is_own = im_hub_is_responsible(context->hub, span_text(user->address));
        if (user->source) {
            user->source->user_count++;
            user->source->own_count += user->is_own;
        }
        if (user->other) {
            user->other->user_count++;
            user->other->own_count += user->is_own;
        }
        calendar_user_update(user);
    }
    return rc;
}

void calendar_directory_sync(struct calendar_context *context, bool is_urgent)
{
    const struct statedb_view *view = replica_view(context->replica);
    const uint64_t begun_ms = monoclock_ms();

    if (!is_urgent && begun_ms < context->next_scan_ms)
        return;
    const uint64_t mark = failed_read_mark();
    const uint64_t server_version = object_store_version(view, &kinds_calendar_server);
    const uint64_t user_version = object_store_version(view, &kinds_directory_user);
    if (server_version == context->server_version &&
        (!context->sources ||
         (user_version == context->user_version && !context->has_nodes_changed)))
        return;
    context->has_nodes_changed = false;
    int rc = calendar_load(context, view);
    if (failed_read_since(mark))
        rc = ERR_STORAGE;
    context->server_version = rc < 0 ? 0 : server_version;
    context->user_version = user_version;
    context->next_scan_ms = begun_ms + (monoclock_ms() - begun_ms) * CALENDAR_SCAN_PAUSE_FACTOR;
    if (rc < 0) {
        log_warn("calendar: the directory cannot be read", LOG_RC(rc));
        context->next_scan_ms += CALENDAR_SCAN_RETRY_MS;
    }
}
