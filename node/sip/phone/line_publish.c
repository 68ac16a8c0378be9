/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/phone/line_publish.h"

#include "base/sys/entropy.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/hex.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "cluster/services/telephony/phone/phone_state.h"
#include "node/sip/core/sip_sources.h"
#include "proto/presence/call_state.h"
#include "proto/sip/body/dialog_info.h"
#include "proto/sip/body/pidf_calls.h"
#include "proto/sip/sip_address.h"
#include "proto/sip/sip_text.h"
#include "replication/commit_send.h"
#include "replication/replica.h"

enum {
    LINE_PUBLISH_EXPIRES_DEFAULT = 3600,
    LINE_PUBLISH_EXPIRES_MAX = 86400,
    LINE_PUBLISH_ETAG_BYTES = 16,
    LINE_PUBLISH_CALL = PHONE_STATE_BUSY | PHONE_STATE_RINGING,
    LINE_PUBLISH_LINES_MAX = 16, /* per target; keeps the command small */
};

/* A change that waits for its commit. It outlives the module if that closes first. */
struct line_commit {
    LIST_ENTRY(line_commit) entry;
    struct sip_incoming *request; /* NULL after the module has closed */
    char etag[2 * LINE_PUBLISH_ETAG_BYTES + 1];
    uint32_t expires;
};

struct line_publisher {
    struct sip_context *context;
    LIST_HEAD(, line_commit) commits;
};

/* One request while it is turned into a batch. */
struct line_change {
    struct sip_incoming *request;
    const struct statedb_view *view;
    struct phone_state_target target;
    Admin__LineState state;
    int dnd;                      /* from the document: 1 set, 0 clear, -1 neither */
    struct presence_state *calls; /* from a dialog document, else NULL */
    bool is_partial;
    bool had_call; /* the publication that it modifies */
    struct object_batch batch;
};

static uint32_t line_change_call_flags(uint32_t activities)
{
    return (activities & (PRESENCE_STATE_ON_THE_PHONE | PRESENCE_STATE_BUSY) ? PHONE_STATE_BUSY
                                                                             : 0U) |
           (activities & PRESENCE_STATE_ALERTING ? PHONE_STATE_RINGING : 0U);
}

static int line_change_read_pidf(struct line_change *c, const char **ret_error)
{
    struct pidf_document document;
    const int rc =
        pidf_calls_parse(NULL, c->request->message->body, &c->request->arena, &document);
    const uint32_t activities = document.fields.activities;

    *ret_error = document.error;
    if (activities & (PRESENCE_STATE_DND | PRESENCE_STATE_AVAILABLE))
        c->dnd = (activities & PRESENCE_STATE_DND) != 0;
    if (c->target.is_user)
        c->state.flags = c->dnd == 1 ? PHONE_STATE_CLIENT_DND : 0;
    else if (activities == 0 && !presence_state_is_open(&document.fields))
        c->state.flags = PHONE_STATE_UNREGISTERED;
    else if (c->dnd != 1) /* RFC 4480 has only "busy" for DND */
        c->state.flags = line_change_call_flags(activities);
    return rc;
}

/* False after replying with an error. */
static bool line_change_read_body(struct line_change *c, bool is_dialog)
{
    struct dialog_info info = {0};
    int rc = 0;

    if (is_dialog) {
        rc = dialog_info_parse(NULL, c->request->message->body,
                               span_text(c->target.lines.at[0]->number), &c->request->arena,
                               &info);
        c->calls = call_state_new(info.dialogs, info.count);
        c->is_partial = info.is_partial;
    } else {
        rc = line_change_read_pidf(c, &info.error);
    }
    if (rc < 0)
        sip_incoming_reply_status(c->request, rc == ERR_TOO_BIG ? 413 : 400, info.error);
    return rc == 0;
}

static void line_state_set_calls(Admin__LineState *state, const struct presence_state *calls,
                                 struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf packed = {0};

    presence_state_pack(calls, &packed);
    state->calls =
        (ProtobufCBinaryData){packed.size, (uint8_t *)arena_text(arena, strbuf_span(&packed))};
    state->flags = line_change_call_flags(calls->activities);
}

/* Applies a dialog document to the publication that it modifies, or takes the dialogs that it
 * names out of another publication of the same peer. */
static void line_change_merge(struct line_change *c, const Admin__Line *line,
                              const Admin__LineState *source, bool is_match)
{
    struct presence_state *former =
        presence_state_unpack(span_of(source->calls.data, source->calls.len));
    struct presence_state *update = c->calls;
    struct presence_state *rest =
        former && !is_match ? call_state_without(former, update) : NULL;

    if (is_match || rest) {
        c->calls = call_state_apply(former, update, is_match && c->is_partial);
        presence_state_unref(update);
    }
    if (rest) {
        Admin__LineState state = *source;
        line_state_set_calls(&state, rest, &c->request->arena);
        phone_state_put(&c->batch, line, phone_state_source(source), &state);
    }
    presence_state_unref(rest);
    presence_state_unref(former);
}

/* Deletes the state that the request replaces on one line. Returns whether its entity tag was
 * found. */
static bool line_change_replace(struct line_change *c, const Admin__Line *line)
{
    const struct sip_msg *message = c->request->message;
    const struct phone_state_sources sources =
        phone_state_sources(c->view, line, &c->request->arena);
    const Admin__LineState *oldest = NULL;
    bool is_found = false;

    for (size_t i = 0; i < sources.count; i++) {
        const Admin__LineState *source = sources.at[i];
        const bool is_own = strcmp(source->target, c->state.target) == 0;
        const bool is_match = is_own && span_is(message->if_match, phone_state_source(source));
        /* A user has one DND, whichever central node published it before. */
        if (is_match || (is_own && c->target.is_user && c->dnd >= 0))
            phone_state_delete(&c->batch, source);
        else if (source->expires_us &&
                 (!oldest || (!source->flags && oldest->flags) ||
                  (!source->flags == !oldest->flags && source->version < oldest->version)))
            oldest = source;
        if (is_match && message->body.size == 0) {
            c->state.flags = source->flags;
            c->state.calls = source->calls;
        }
        if (c->calls && source->calls.len &&
            (is_match || span_is(c->request->trunk, source->publisher)))
            line_change_merge(c, line, source, is_match);
        is_found |= is_match;
        c->had_call |= is_match && (source->flags & LINE_PUBLISH_CALL);
    }
    /* Leave room for the API's sources. Idle publications are evicted first. */
    if (!is_found && oldest && sources.count >= PHONE_STATE_SOURCES_MAX - 2)
        phone_state_delete(&c->batch, oldest);
    return is_found;
}

/* False after replying with an error. */
static bool line_change_stage(struct line_change *c, struct line_commit *commit)
{
    const struct phone_line_list lines = c->target.lines;
    bool is_found = false;

    for (size_t i = 0; i < lines.count; i++) {
        if (!c->target.is_user && c->dnd >= 0)
            phone_state_set_dnd(&c->batch, c->view, lines.at[i], c->dnd == 1);
        is_found |= line_change_replace(c, lines.at[i]);
    }
    if (!is_found && !span_is_none(c->request->message->if_match)) {
        sip_incoming_reply_status(c->request, 412, NULL);
        return false;
    }
    if (c->calls)
        line_state_set_calls(&c->state, c->calls, &c->request->arena);
    if (c->target.is_ambiguous && !c->had_call && (c->state.flags & LINE_PUBLISH_CALL)) {
        sip_incoming_reply_status(c->request, 404, "the number is in several partitions");
        return false;
    }
    if (c->state.flags & LINE_PUBLISH_CALL)
        commit->expires = sip_sources_call_lifetime(c->request->context, commit->expires);
    (void)sip_sources_heard(c->request, commit->expires,
                            (c->state.flags & LINE_PUBLISH_CALL) != 0, false);
    c->state.publisher = arena_text(&c->request->arena, c->request->trunk);
    c->state.expires_us = wallclock_us() + commit->expires * 1000000ULL;
    for (size_t i = 0; commit->expires > 0 && i < lines.count; i++)
        phone_state_put(&c->batch, lines.at[i], commit->etag, &c->state);
    return true;
}

static void line_commit_answered(int rc, const Store__Result *result, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf headers = {0};
    struct line_commit *commit = arg;
    const bool is_done = rc == 0 && result->outcome == STORE__RESULT__OUTCOME__DONE;

    if (commit->request) {
        LIST_REMOVE(commit, entry);
        sip_text_add_header(&headers, "SIP-ETag", span_text(commit->etag));
        sip_text_add_number(&headers, "Expires", commit->expires);
        if (is_done)
            sip_incoming_reply(commit->request,
                               &(struct sip_incoming_response){
                                   .status = 200, .headers = strbuf_span(&headers)});
        else
            sip_incoming_reply_status(commit->request, 503, "the line state cannot be stored");
    }
    free(commit);
}

static void line_commit_begin(struct line_publisher *publisher, struct line_change *c)
{
    const struct sip_msg *message = c->request->message;
    struct line_commit *commit = mem_zeroed(1, sizeof(*commit));
    uint8_t random[LINE_PUBLISH_ETAG_BYTES];

    entropy_fill(random, sizeof(random));
    (void)hex_write(span_of(random, sizeof(random)), commit->etag);
    commit->expires = message->has_expires ? message->expires : LINE_PUBLISH_EXPIRES_DEFAULT;
    if (commit->expires > LINE_PUBLISH_EXPIRES_MAX)
        commit->expires = LINE_PUBLISH_EXPIRES_MAX;
    if (!line_change_stage(c, commit)) {
        free(commit);
        return;
    }
    commit->request = c->request;
    LIST_INSERT_HEAD(&publisher->commits, commit, entry);
    commit_send(c->request->context->replica, c->request->context->loop,
                object_batch_command(&c->batch), line_commit_answered, commit);
}

/* The lines of a number that have the publication which the request modifies. */
static struct phone_line_list line_change_find_published(const struct line_change *c,
                                                         struct span number)
{
    struct arena *arena = &c->request->arena;
    const struct phone_line_list all = phone_line_by_number(c->view, number, arena);
    struct phone_line_list found = {.at = all.at};

    for (size_t i = 0; i < all.count; i++) {
        const struct phone_state_sources sources =
            phone_state_sources(c->view, all.at[i], arena);
        for (size_t k = 0; k < sources.count; k++)
            if (span_is(c->request->message->if_match, phone_state_source(sources.at[k])))
                found.at[found.count++] = all.at[i];
    }
    return found;
}

static void line_publish_handle(struct sip_incoming *request, void *state)
{
    CLEANUP(strbuf_done) struct strbuf owner = {0};
    const struct sip_msg *message = request->message;
    const bool is_dialog = sip_text_is(message->event, "dialog");
    struct line_change c = {.request = request,
                            .view = replica_view(request->context->replica),
                            .state = ADMIN__LINE_STATE__INIT,
                            .dnd = -1};
    struct span name;

    if (sip_address_unescape(message->uri.user, &request->arena, &name) == 0)
        c.target = phone_state_find(c.view, name, message->uri.host, &request->arena);
    if (c.target.is_ambiguous && !span_is_none(message->if_match))
        c.target.lines = line_change_find_published(&c, name);
    if (c.target.lines.count == 0) {
        sip_incoming_reply_status(request, 404,
                                  c.target.is_ambiguous
                                      ? "the number is in several partitions"
                                      : "no line has this user, number or device");
        return;
    }
    if (message->body.size == 0 && span_is_none(message->if_match)) {
        sip_incoming_reply_status(request, 400, "a new publication needs a body");
        return;
    }
    const size_t max = is_dialog ? 1 : LINE_PUBLISH_LINES_MAX;
    c.target.lines.count = MIN(c.target.lines.count, max);
    strbuf_printf(&owner, "%s %s", is_dialog ? "dialog" : "presence", c.target.key);
    c.state.target = owner.data;
    if (message->body.size == 0 || line_change_read_body(&c, is_dialog))
        line_commit_begin(state, &c);
    object_batch_done(&c.batch);
    presence_state_unref(c.calls);
}

/* A PBX is named by its address here, so a source has one server. */
static void line_publish_source_died(void *arg, struct span name, uint64_t server,
                                     enum sip_sources_loss loss)
{
    (void)server;
    const struct line_publisher *publisher = arg;
    struct replica *replica = publisher->context->replica;
    struct object_batch batch = {0};

    OBJECT_EACH (kinds_phone_line_state, state, replica_view(replica), NULL) {
        if ((loss == SIP_SOURCES_UNTRUSTED || (state->flags & LINE_PUBLISH_CALL)) &&
            span_is(name, state->publisher))
            phone_state_delete(&batch, state);
        if (!object_batch_is_full(&batch))
            continue;
        commit_send(replica, publisher->context->loop, object_batch_command(&batch), NULL,
                    NULL);
        object_batch_done(&batch);
        batch = (struct object_batch){0};
    }
    if (batch.count > 0)
        commit_send(replica, publisher->context->loop, object_batch_command(&batch), NULL,
                    NULL);
    object_batch_done(&batch);
}

static void *line_publish_open(struct sip_context *context)
{
    struct line_publisher *publisher = mem_zeroed(1, sizeof(*publisher));

    publisher->context = context;
    sip_sources_observe(context, line_publish_source_died, publisher);
    return publisher;
}

static void line_publish_close(void *state)
{
    struct line_publisher *publisher = state;
    LIST_EACH (commit, &publisher->commits, entry)
        commit->request = NULL;
    free(publisher);
}

static const struct sip_context_route line_publish_routes[] = {
    {SIP_MSG_PUBLISH, "presence", PIDF_TYPE ", " PIDF_CPIM_TYPE, SIP_ADMIT_TRUNK,
     line_publish_handle},
    {SIP_MSG_PUBLISH, "dialog", DIALOG_INFO_TYPE, SIP_ADMIT_TRUNK, line_publish_handle},
    {0},
};

const struct sip_module line_publish_module = {.routes = line_publish_routes,
                                               .is_telephony_only = true,
                                               .open = line_publish_open,
                                               .close = line_publish_close};
