/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/presence/sip_list.h"

#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "node/sip/presence/sip_lamp.h"
#include "node/sip/presence/sip_notify.h"
#include "node/sip/presence/sip_presentity.h"
#include "proto/sip/body/resource_lists.h"
#include "proto/sip/body/rlmi.h"
#include "proto/sip/sip_address.h"
#include "replication/read/read.h"
#include "replication/replica.h"

enum { LIST_MEMBERS_SIZE_MAX = 128 << 10 };

struct list_member {
    struct watcher watcher; /* not started if the URI names no user */
    struct sip_subscription *subscription;
    uint64_t tag;      /* of its current state; 0: to be computed */
    uint64_t sent_tag; /* of the state that the subscriber has */
    struct span uri, name;
    uint32_t line_size; /* of a lamp's number, which follows them in text */
    char text[];
};

struct member_list {
    struct hashmap members; /* by URI */
    bool needs_full;        /* the members changed, or a version was skipped */
    bool is_stale;          /* the roster must be read again */
    uint32_t next_version;
};

static void list_member_changed(struct watcher *watcher, unsigned changes)
{
    struct list_member *member = CONTAINER_OF(watcher, struct list_member, watcher);
    (void)changes;
    member->tag = 0;
    sip_notify_changed(member->subscription);
}

/* target: the address, and for the lamp of a number a space and that number. */
static void list_add_member(struct sip_subscription *s, struct span uri, struct span target,
                            struct span name, bool is_resumed)
{
    struct member_list *list = s->detail;
    const struct span address = span_first(target, span_index(target, ' '));
    const struct span line = span_from(target, address.size + 1);
    struct list_member *member =
        mem_zeroed(1, sizeof(*member) + uri.size + name.size + line.size);
    if (line.size > 0)
        memcpy(member->text + uri.size + name.size, line.ptr, line.size);
    member->line_size = (uint32_t)line.size;
    member->subscription = s;
    member->uri = span_of(memcpy(member->text, uri.ptr, uri.size), uri.size);
    member->name = span_of(memcpy(member->text + uri.size, name.ptr, name.size), name.size);
    member->watcher = (struct watcher){.subscriber = s->watcher.subscriber,
                                       .changed = list_member_changed,
                                       .is_resumed = is_resumed,
                                       .is_lamp = s->package->is_lamp,
                                       .permission = WATCHER_NO_USER};
    member->watcher.is_approved =
        s->package->is_lamp &&
        sip_lamp_is_approved(s->notifier->context, s->watcher.subscriber, address);
    if (address.size > 0)
        watcher_start(s->notifier->context->hub, &member->watcher, address);
    hashmap_set(&list->members, uri, member);
    list->needs_full = true;
}

static void list_free_members(struct hashmap *members)
{
    void *member = NULL;
    for (size_t at = 0; hashmap_next(members, &at, NULL, &member);) {
        watcher_stop(&((struct list_member *)member)->watcher);
        free(member);
    }
    hashmap_done(members);
}

static void list_stop(struct sip_subscription *s)
{
    struct member_list *list = s->detail;
    list_free_members(&list->members);
    free(list);
}

/* ---- Members from the roster ------------------------------------------------------------ */

struct roster_walk {
    struct sip_subscription *subscription;
    struct hashmap former;
};

static bool list_take_contact(struct span contact, const Store__RosterRow *row, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf uri = {0};
    struct roster_walk *walk = arg;
    struct member_list *list = walk->subscription->detail;
    const struct span name = span_text(row->name ? row->name : "");
    if (!row->is_to && !row->is_pending_out)
        return true;
    sip_address_to_uri(&uri, contact);
    const struct list_member *known = hashmap_find(&walk->former, strbuf_span(&uri));
    if (known && span_equal(known->name, name))
        hashmap_set(&list->members, known->uri, hashmap_remove(&walk->former, known->uri));
    else
        list_add_member(walk->subscription, strbuf_span(&uri), contact, name, true);
    return true;
}

static void list_read_roster(struct sip_subscription *s)
{
    struct member_list *list = s->detail;
    struct roster_walk walk = {s, list->members};
    list->members = (struct hashmap){0};
    const int rc = read_roster_subscriptions(replica_view(s->notifier->context->replica),
                                             s->watcher.subscriber, list_take_contact, &walk);
    list->is_stale = rc < 0;
    list->needs_full = list->needs_full || hashmap_count(&walk.former) > 0;
    list_free_members(&walk.former);
    sip_subscription_set_load(s, 1 + (uint32_t)hashmap_count(&list->members));
}

static void list_roster_changed(struct sip_subscription *s)
{
    ((struct member_list *)s->detail)->is_stale = true;
}

static void list_start_roster(struct sip_subscription *s, const struct sip_dialog *dialog)
{
    (void)dialog;
    s->detail = mem_zeroed(1, sizeof(struct member_list));
    list_read_roster(s);
}

/* ---- Members from the request ----------------------------------------------------------- */

/* An entry that is not a URI may contain the separators of sip_dialog.members. */
static void list_add_uri(struct strbuf *out, struct span uri)
{
    for (size_t i = 0; i < uri.size; i++) {
        if ((uint8_t)uri.ptr[i] <= ' ')
            strbuf_printf(out, "%%%02X", (unsigned)uri.ptr[i]);
        else
            strbuf_add_byte(out, uri.ptr[i]);
    }
}

int sip_list_read(struct sip_incoming *request, struct span *ret_members)
{
    CLEANUP(strbuf_done) struct strbuf members = {0};
    struct resource_lists lists;
    const int rc = resource_lists_parse(request->context->xml, request->message->body,
                                        &request->arena, &lists);
    if (rc < 0) {
        sip_incoming_reply_status(request, rc == ERR_TOO_BIG ? 413 : 400, lists.error);
        return -1;
    }
    for (size_t i = 0; i < lists.count; i++) {
        struct sip_msg_uri uri;
        struct sip_presentity found = {.address = SPAN(""), .line = SPAN("")};
        if (sip_msg_uri_parse(lists.entries[i].uri, &request->arena, &uri) >= 0)
            found = sip_presentity_find(request, &uri);
        list_add_uri(&members, lists.entries[i].uri);
        strbuf_printf(&members, " %.*s%s%.*s\n", SPAN_ARG(found.address),
                      found.line.size ? " " : "", SPAN_ARG(found.line));
    }
    if (members.size > LIST_MEMBERS_SIZE_MAX) {
        sip_incoming_reply_status(request, 413, "The list is too large");
        return -1;
    }
    *ret_members = arena_copy(&request->arena, strbuf_span(&members));
    return (int)lists.count;
}

static void list_start_members(struct sip_subscription *s, const struct sip_dialog *dialog)
{
    struct member_list *list = s->detail = mem_zeroed(1, sizeof(*list));
    for (struct span rest = dialog->members; rest.size > 0;) {
        const struct span line = span_first(rest, span_index(rest, '\n'));
        const struct span uri = span_first(line, span_index(line, ' '));
        if (!hashmap_find(&list->members, uri))
            list_add_member(s, uri, span_from(line, uri.size + 1), SPAN(""),
                            s->watcher.is_resumed);
        rest = span_from(rest, line.size + 1);
    }
    sip_subscription_set_load(s, 1 + (uint32_t)hashmap_count(&list->members));
}

/* ---- Bodies ----------------------------------------------------------------------------- */

static struct span list_render_lamp(const struct list_member *member, uint32_t version,
                                    uint64_t *ret_tag)
{
    struct sip_notifier *notifier = member->subscription->notifier;
    const struct dialog_info_view view =
        sip_lamp_view(notifier->context, &member->watcher,
                      span_of(member->name.ptr + member->name.size, member->line_size));
    *ret_tag = dialog_info_tag(&view);
    strbuf_clear(&notifier->body);
    dialog_info_render(&notifier->body, member->uri, version, &view);
    return strbuf_span(&notifier->body);
}

/* The body is valid until the next call. */
static struct rlmi_resource list_describe(struct list_member *member, uint32_t flags)
{
    struct rlmi_resource resource = {
        .uri = member->uri, .name = member->name, .state = "active"};
    const enum watcher_permission permission = member->watcher.permission;
    uint64_t tag = permission;
    if (permission == WATCHER_ACTIVE || permission == WATCHER_BLOCKED) {
        resource.body = member->subscription->package->is_lamp
                            ? list_render_lamp(member, member->subscription->cseq, &tag)
                            : sip_package_pidf(member->subscription->notifier, &member->watcher,
                                               flags, &tag);
    } else if (permission == WATCHER_PENDING) {
        resource.state = "pending";
    } else {
        resource.state = "terminated";
        resource.reason = permission == WATCHER_REJECTED ? "rejected" : "noresource";
    }
    member->tag = sip_package_hash(sip_package_hash(tag, member->uri), member->name);
    return resource;
}

static uint64_t list_tag(struct sip_subscription *s, const struct sip_dialog *dialog)
{
    struct member_list *list = s->detail;
    uint64_t sum = 0;
    void *each = NULL;
    if (list->is_stale)
        list_read_roster(s);
    for (size_t at = 0; hashmap_next(&list->members, &at, NULL, &each);) {
        struct list_member *member = each;
        if (s->package->is_lamp && (s->is_due || !member->tag)) {
            sip_lamp_authorize(s->notifier->context, &member->watcher);
            member->tag = 0;
        }
        if (member->watcher.group && !watcher_state(&member->watcher))
            return 0;
        if (!member->tag)
            list_describe(member, dialog->flags);
        sum += member->tag;
    }
    return sum ? sum : 1;
}

static void list_render(struct sip_subscription *s, const struct sip_dialog *dialog,
                        struct sip_package_body *body)
{
    struct member_list *list = s->detail;
    struct sip_notifier *notifier = s->notifier;
    CLEANUP(arena_done) struct arena arena = {0};
    struct rlmi_resource *resources =
        arena_zeroed(&arena, hashmap_count(&list->members) * sizeof(*resources));
    char token[SIP_RANDOM_TAG_SIZE + 1] = "";
    void *each = NULL;
    sip_random_tag(notifier->context->random, token);
    struct rlmi_list document = {
        .uri = dialog->local_uri,
        .version = body->version,
        .is_full = body->is_full || list->needs_full || body->version != list->next_version,
        .part_type =
            s->package->is_lamp ? DIALOG_INFO_TYPE : sip_package_pidf_type(dialog->flags),
        .token = token,
        .has_bare_ids = dialog->flags & SIP_DIALOG_LINPHONE,
        .resources = resources};
    for (size_t at = 0; hashmap_next(&list->members, &at, NULL, &each);) {
        struct list_member *member = each;
        if (!document.is_full && member->tag == member->sent_tag)
            continue;
        struct rlmi_resource *resource = &resources[document.count++];
        *resource = list_describe(member, dialog->flags);
        resource->body = arena_copy(&arena, resource->body);
        member->sent_tag = member->tag;
    }
    list->needs_full = false;
    list->next_version = body->version + 1;
    strbuf_clear(&notifier->body);
    strbuf_clear(&notifier->content_type);
    rlmi_render(&notifier->body, &notifier->content_type, &document);
    body->type = strbuf_span(&notifier->content_type);
    body->bytes = strbuf_span(&notifier->body);
}

const struct sip_package sip_list_of_roster = {.event = "presence",
                                               .name = "roster",
                                               .wants_roster = true,
                                               .is_list = true,
                                               .tag = list_tag,
                                               .render = list_render,
                                               .start = list_start_roster,
                                               .roster_changed = list_roster_changed,
                                               .stop = list_stop};

const struct sip_package sip_list_of_members = {.event = "presence",
                                                .name = "list",
                                                .is_list = true,
                                                .tag = list_tag,
                                                .render = list_render,
                                                .start = list_start_members,
                                                .stop = list_stop};

const struct sip_package sip_list_of_roster_lamps = {.event = "dialog",
                                                     .name = "dialog-roster",
                                                     .wants_roster = true,
                                                     .is_list = true,
                                                     .is_lamp = true,
                                                     .tag = list_tag,
                                                     .render = list_render,
                                                     .start = list_start_roster,
                                                     .roster_changed = list_roster_changed,
                                                     .stop = list_stop};

const struct sip_package sip_list_of_member_lamps = {.event = "dialog",
                                                     .name = "dialog-list",
                                                     .is_list = true,
                                                     .is_lamp = true,
                                                     .tag = list_tag,
                                                     .render = list_render,
                                                     .start = list_start_members,
                                                     .stop = list_stop};
