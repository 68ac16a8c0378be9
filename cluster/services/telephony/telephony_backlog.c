/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/telephony/telephony_backlog.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/sys/failed_read.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/ils/ils_message.h"
#include "cluster/services/ils/ils_store.h"
#include "cluster/services/oauth/oauth_sharing.h"
#include "cluster/services/object/object_store.h"
#include "cluster/services/telephony/telephony_remote.h"
#include "proto/xml/xml_builder.h"
#include "replication/replica.h"

enum {
    BACKLOG_TIMEOUT_MS = 15000,
    /* All are fetched again this often, since a restore makes a cluster reuse its indexes. */
    BACKLOG_REFRESH_MS = 3600 * 1000,
    BACKLOG_PARTS_MAX = 10000, /* of one fetch, so that a faulty server cannot keep it going */
    BACKLOG_PART_SIZE_MAX = OAUTH_SHARING_PART_SIZE + (2 * ILS_STORE_PAGE_SIZE_MAX),
};

/* One cluster's revocations, as one server has them. */
struct backlog_source {
    struct backlog_source *next;
    struct strbuf asked;      /* the uuid of the entry whose server is asked */
    struct strbuf cluster_id; /* of a cluster behind that hub; empty: its own */
    uint64_t offered, stored; /* revocation indexes; `stored` is 0 before the first fetch */
    uint64_t noted_ms, refreshed_ms;
    bool is_wanted;
};

struct telephony_backlog {
    struct services_context *services;
    struct http_client *const *client;
    struct backlog_source *sources;

    /* The fetch in progress. */
    struct backlog_source *source; /* NULL: there is none */
    uint64_t since, until;
    unsigned part_count;
    struct strbuf issuer; /* the uuid of the entry whose revocations they are */
    struct strbuf cursor, part;
    size_t position; /* in the part */
};

/* ---- One fetch -------------------------------------------------------------------------- */

static void backlog_end(struct telephony_backlog *b)
{
    b->source = NULL;
    strbuf_done(&b->part);
    strbuf_done(&b->cursor);
    strbuf_done(&b->issuer);
}

static void backlog_fail(struct telephony_backlog *b, const char *why)
{
    if (*b->client)
        log_warn("telephony: older revocations were not fetched",
                 LOG_STR("uuid", strbuf_span(&b->issuer).ptr), LOG_STR("why", why));
    backlog_end(b);
    telephony_backlog_fetch(b);
}

static void backlog_received(const struct telephony_remote_reply *reply, void *arg);

/* Returns false if the entry is gone, or the node is stopping. */
static bool backlog_ask(struct telephony_backlog *b)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    CLEANUP(xml_builder_done) struct xml_builder arguments = {0};
    const Admin__TelephonyCluster *asked = NULL;

    if (!*b->client || OBJECT_FIND(replica_view(b->services->replica), kinds_telephony_cluster,
                                   "uuid", strbuf_span(&b->source->asked), &arena, &asked) != 1)
        return false;
    xml_builder_leaf_span(&arguments, "clusterId", strbuf_span(&b->source->cluster_id));
    xml_builder_leaf_number(&arguments, "since", b->since);
    xml_builder_leaf_span(&arguments, "after", strbuf_span(&b->cursor));
    telephony_remote_ask(*b->client, asked, "getRevocations",
                         xml_builder_finish(&arguments).ptr, BACKLOG_TIMEOUT_MS,
                         backlog_received, b);
    return true;
}

static void backlog_continue(struct telephony_backlog *b)
{
    if (b->cursor.size == 0) {
        b->source->stored = b->until;
        if (b->since == 0)
            b->source->refreshed_ms = loop_now_ms(b->services->loop);
        backlog_end(b);
        telephony_backlog_fetch(b);
    } else if (++b->part_count == BACKLOG_PARTS_MAX) {
        backlog_fail(b, "they have too many parts");
    } else if (!backlog_ask(b)) {
        backlog_fail(b, "the telephony cluster was removed");
    }
}

static void backlog_stored(int rc, const Store__Result *result, void *arg);

/* Stores the rest of the part, a command at a time. */
static void backlog_store(struct telephony_backlog *b)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    const uint64_t mark = failed_read_mark();

    (void)oauth_sharing_stage_import(replica_view(b->services->replica),
                                     strbuf_span(&b->issuer), strbuf_span(&b->part),
                                     &b->position, &batch);
    if (failed_read_since(mark))
        backlog_fail(b, "the store cannot be read");
    else if (batch.count > 0)
        services_propose_for(b->services, object_batch_command(&batch), backlog_stored, b);
    else
        backlog_continue(b);
}

static void backlog_stored(int rc, const Store__Result *result, void *arg)
{
    struct telephony_backlog *b = arg;

    if (rc < 0 || !*b->client)
        backlog_fail(b, err_name(rc));
    else if (result->outcome != STORE__RESULT__OUTCOME__DONE)
        backlog_fail(b, "the store refused them");
    else
        backlog_store(b);
}

static void backlog_received(const struct telephony_remote_reply *reply, void *arg)
{
    struct telephony_backlog *b = arg;

    if (reply->status != TELEPHONY_REMOTE_OK || !*b->client) {
        backlog_fail(b, reply->reason);
        return;
    }
    strbuf_clear(&b->cursor);
    strbuf_add_text(&b->cursor, telephony_remote_text(reply->result, "next"));
    strbuf_clear(&b->part);
    strbuf_add_text(&b->part, telephony_remote_text(reply->result, "revocations"));
    b->position = 0;
    if (b->part.size == 0 || b->part.size > BACKLOG_PART_SIZE_MAX)
        backlog_fail(b, "a part is missing or too large");
    else
        backlog_store(b);
}

/* Finds the entry that the source's revocations belong to. A cluster behind a hub has none if
 * an administrator's entry syncs it directly. */
static bool backlog_find_issuer(struct telephony_backlog *b, const struct backlog_source *s)
{
    if (s->cluster_id.size == 0) {
        strbuf_add(&b->issuer, strbuf_span(&s->asked));
        return true;
    }
    OBJECT_EACH (kinds_telephony_cluster, entry, replica_view(b->services->replica), NULL)
        if (entry->learned_from[0] &&
            ils_store_is_same(entry->cluster_id, s->cluster_id.data)) {
            strbuf_add_text(&b->issuer, entry->uuid);
            return true;
        }
    return false;
}

void telephony_backlog_fetch(struct telephony_backlog *b)
{
    const uint64_t now_ms = loop_now_ms(b->services->loop);

    for (struct backlog_source *s = b->sources; s && !b->source && *b->client; s = s->next) {
        const bool is_stale = now_ms - s->refreshed_ms >= BACKLOG_REFRESH_MS;
        if (!s->is_wanted)
            continue;
        s->is_wanted = false;
        b->since = is_stale || s->offered < s->stored ? 0 : s->stored;
        if (b->since == s->offered)
            continue;
        b->source = s;
        b->until = s->offered;
        b->part_count = 0;
        if (!backlog_find_issuer(b, s) || !backlog_ask(b))
            backlog_end(b);
    }
}

/* ---- The sources ------------------------------------------------------------------------ */

static void backlog_source_free(struct backlog_source *s)
{
    strbuf_done(&s->asked);
    strbuf_done(&s->cluster_id);
    free(s);
}

static void backlog_note_source(struct telephony_backlog *b, const char *asked,
                                const char *cluster_id, const struct xml_node *element)
{
    struct backlog_source **at = &b->sources;
    uint64_t index = 0;

    if (decimal_u64(span_text(telephony_remote_text(element, "revocationIndex")), &index) < 0)
        return;
    while (*at && !(span_is(strbuf_span(&(*at)->asked), asked) &&
                    span_is(strbuf_span(&(*at)->cluster_id), cluster_id)))
        at = &(*at)->next;
    if (!*at) {
        *at = mem_zeroed(1, sizeof(**at));
        strbuf_add_text(&(*at)->asked, asked);
        strbuf_add_text(&(*at)->cluster_id, cluster_id);
    }
    (*at)->offered = index;
    (*at)->noted_ms = loop_now_ms(b->services->loop);
    (*at)->is_wanted = true;
}

void telephony_backlog_note(struct telephony_backlog *b, const Admin__TelephonyCluster *asked,
                            const struct xml_node *answer)
{
    size_t listed = 0;

    backlog_note_source(b, asked->uuid, "", answer);
    for (const struct xml_node *e = xml_node_child(answer, "ilsCluster", NULL);
         e && listed++ < ILS_STORE_CLUSTERS_MAX; e = xml_node_next(e, "ilsCluster", NULL)) {
        const char *id = telephony_remote_text(e, "clusterId");
        if (ils_message_is_cluster_id(id))
            backlog_note_source(b, asked->uuid, id, e);
    }
    for (struct backlog_source **at = &b->sources; *at;) {
        struct backlog_source *s = *at;
        if (s == b->source ||
            loop_now_ms(b->services->loop) - s->noted_ms < BACKLOG_REFRESH_MS) {
            at = &s->next;
        } else {
            *at = s->next;
            backlog_source_free(s);
        }
    }
}

struct telephony_backlog *telephony_backlog_new(struct services_context *services,
                                                struct http_client *const *client)
{
    struct telephony_backlog *b = mem_zeroed(1, sizeof(*b));
    b->services = services;
    b->client = client;
    return b;
}

void telephony_backlog_free(struct telephony_backlog *b)
{
    backlog_end(b);
    while (b->sources) {
        struct backlog_source *next = b->sources->next;
        backlog_source_free(b->sources);
        b->sources = next;
    }
    free(b);
}
