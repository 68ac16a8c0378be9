/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/presence/sip_package.h"

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/fnv.h"
#include "base/util/mem.h"
#include "node/sip/presence/sip_lamp.h"
#include "node/sip/presence/sip_list.h"
#include "proto/sip/body/dialog_info.h"
#include "proto/sip/body/pidf_render.h"
#include "proto/sip/body/watcherinfo.h"
#include "proto/sip/sip_address.h"
#include "replication/read/read.h"
#include "replication/read/read_privacy.h"
#include "replication/replica.h"

enum { PACKAGE_CACHE_SIZE = 256 };

struct sip_pidf_cache {
    struct presence_state *state; /* referenced, so that an equal pointer is an equal state */
    struct strbuf presentity, document;
    enum pidf_render_dialect dialect;
    uint64_t tag;
};

uint64_t sip_package_hash(uint64_t tag, struct span bytes)
{
    tag = fnv_64_add(tag ^ FNV_64_START, bytes);
    return tag ? tag : 1;
}

/* ---- presence (RFC 3856) ---------------------------------------------------------------- */

struct span sip_package_pidf(struct sip_notifier *notifier, const struct watcher *watcher,
                             uint32_t flags, uint64_t *ret_tag)
{
    const enum pidf_render_dialect dialect =
        flags & SIP_DIALOG_CISCO ? PIDF_RENDER_CISCO : PIDF_RENDER_STANDARD;
    const struct span presentity = watcher_presentity(watcher);
    struct presence_state *state = watcher_state(watcher);
    struct sip_pidf_cache *entry =
        &notifier->cache[(sip_package_hash(0, presentity) + dialect) % PACKAGE_CACHE_SIZE];
    if (entry->state != state || entry->dialect != dialect ||
        !span_equal(presentity, strbuf_span(&entry->presentity))) {
        CLEANUP(strbuf_done) struct strbuf entity = {0};
        presence_state_unref(entry->state);
        entry->state = presence_state_ref(state);
        entry->dialect = dialect;
        strbuf_clear(&entry->presentity);
        strbuf_add(&entry->presentity, presentity);
        sip_address_to_uri(&entity, presentity);
        strbuf_clear(&entry->document);
        pidf_render_document(&entry->document, strbuf_span(&entity), state, dialect);
        entry->tag = sip_package_hash(0, strbuf_span(&entry->document));
    }
    *ret_tag = entry->tag;
    return strbuf_span(&entry->document);
}

const char *sip_package_pidf_type(uint32_t flags)
{
    return flags & SIP_DIALOG_CPIM ? PIDF_CPIM_TYPE : PIDF_TYPE;
}

static uint64_t package_presence_tag(struct sip_subscription *s,
                                     const struct sip_dialog *dialog)
{
    uint64_t tag = 0;
    if (watcher_state(&s->watcher))
        sip_package_pidf(s->notifier, &s->watcher, dialog->flags, &tag);
    return tag;
}

static void package_presence_render(struct sip_subscription *s, const struct sip_dialog *dialog,
                                    struct sip_package_body *body)
{
    uint64_t tag = 0;
    body->type = span_text(sip_package_pidf_type(dialog->flags));
    body->bytes = sip_package_pidf(s->notifier, &s->watcher, dialog->flags, &tag);
}

/* ---- dialog (RFC 4235) ------------------------------------------------------------------ */

static uint64_t package_line_tag(struct sip_subscription *s, const struct sip_dialog *dialog)
{
    sip_lamp_authorize(s->notifier->context, &s->watcher);
    if (!watcher_state(&s->watcher))
        return 0;
    const struct dialog_info_view view =
        sip_lamp_view(s->notifier->context, &s->watcher, dialog->members);
    return dialog_info_tag(&view);
}

static void package_line_render(struct sip_subscription *s, const struct sip_dialog *dialog,
                                struct sip_package_body *body)
{
    struct strbuf *out = &s->notifier->body;
    const struct dialog_info_view view =
        sip_lamp_view(s->notifier->context, &s->watcher, dialog->members);
    strbuf_clear(out);
    dialog_info_render(out, dialog->local_uri, body->version, &view);
    body->type = SPAN(DIALOG_INFO_TYPE);
    body->bytes = strbuf_span(out);
}

/* ---- presence.winfo (RFC 3857) ---------------------------------------------------------- */

struct winfo_rows {
    const struct statedb_view *view;
    struct span user;
    struct arena arena;
    struct watcherinfo_watcher *watchers;
    size_t count, capacity;
};

static bool package_winfo_add(struct span contact, const Store__RosterRow *row, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf uri = {0};
    struct winfo_rows *rows = arg;
    if ((!row->is_from && !row->is_pending_in) ||
        read_privacy_blocks(rows->view, rows->user, READ_PRIVACY_OTHER, contact))
        return true;
    if (rows->count == rows->capacity) {
        rows->capacity = 2 * rows->capacity + 16;
        rows->watchers = mem_resized(rows->watchers, rows->capacity, sizeof(*rows->watchers));
    }
    sip_address_to_uri(&uri, contact);
    rows->watchers[rows->count++] = (struct watcherinfo_watcher){
        .uri = arena_copy(&rows->arena, strbuf_span(&uri)),
        .id = decimal_text(&rows->arena, sip_package_hash(0, contact)),
        .status = row->is_from ? "active" : "pending",
        .event = row->is_from ? "approved" : "subscribe"};
    return true;
}

/* The watchers are the contacts with a subscription or a pending request, by any protocol. */
static void package_winfo_render(struct sip_subscription *s, const struct sip_dialog *dialog,
                                 struct sip_package_body *body)
{
    struct strbuf *out = &s->notifier->body;
    struct winfo_rows rows = {.view = replica_view(s->notifier->context->replica),
                              .user = dialog->presentity};
    (void)read_roster_subscriptions(rows.view, rows.user, package_winfo_add, &rows);
    strbuf_clear(out);
    watcherinfo_render(out, &(struct watcherinfo){.resource = dialog->local_uri,
                                                  .package = "presence",
                                                  .version = body->version,
                                                  .watchers = rows.watchers,
                                                  .count = rows.count});
    free(rows.watchers);
    arena_done(&rows.arena);
    body->type = SPAN(WATCHERINFO_TYPE);
    body->bytes = strbuf_span(out);
}

static uint64_t package_winfo_tag(struct sip_subscription *s, const struct sip_dialog *dialog)
{
    struct sip_package_body body = {.version = 0};
    package_winfo_render(s, dialog, &body);
    return sip_package_hash(0, body.bytes);
}

/* ---- The table -------------------------------------------------------------------------- */

const struct sip_package *sip_package_of(uint32_t package)
{
    static const struct sip_package presence = {.event = "presence",
                                                .name = "presence",
                                                .tag = package_presence_tag,
                                                .render = package_presence_render};
    static const struct sip_package line = {.event = "dialog",
                                            .name = "dialog",
                                            .is_lamp = true,
                                            .tag = package_line_tag,
                                            .render = package_line_render};
    static const struct sip_package winfo = {.event = "presence.winfo",
                                             .name = "presence.winfo",
                                             .wants_roster = true,
                                             .tag = package_winfo_tag,
                                             .render = package_winfo_render};
    static const struct sip_package *const packages[SIP_DIALOG_PACKAGES] = {
        [SIP_DIALOG_PRESENCE] = &presence,
        [SIP_DIALOG_LINE] = &line,
        [SIP_DIALOG_WINFO] = &winfo,
        [SIP_DIALOG_ROSTER] = &sip_list_of_roster,
        [SIP_DIALOG_LIST] = &sip_list_of_members,
        [SIP_DIALOG_LAMP_ROSTER] = &sip_list_of_roster_lamps,
        [SIP_DIALOG_LAMP_LIST] = &sip_list_of_member_lamps};
    return package < SIP_DIALOG_PACKAGES ? packages[package] : NULL;
}

void sip_package_open(struct sip_notifier *notifier)
{
    notifier->cache = mem_zeroed(PACKAGE_CACHE_SIZE, sizeof(*notifier->cache));
}

void sip_package_close(struct sip_notifier *notifier)
{
    for (size_t i = 0; i < PACKAGE_CACHE_SIZE; i++) {
        presence_state_unref(notifier->cache[i].state);
        strbuf_done(&notifier->cache[i].presentity);
        strbuf_done(&notifier->cache[i].document);
    }
    free(notifier->cache);
}
