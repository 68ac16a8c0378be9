/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/iq/iq_push.h"

#include "base/sys/entropy.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/hex.h"
#include "base/util/mem.h"
#include "cluster/services/object/object_store.h"
#include "cluster/services/push/push_device.h"
#include "cluster/services/push/push_provider.h"
#include "cluster/services/push/push_room.h"
#include "node/im/core/im.h"
#include "node/im/core/im_commit.h"
#include "node/im/core/packet.h"
#include "node/im/remote/remote_domain.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "proto/auth/web_push.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "replication/read/read.h"
#include "replication/replica.h"

enum { ENABLE_HANDLE_SIZE = 16, ENABLE_NODE_MAX = 1023, ENABLE_OPTIONS_MAX = 4096 };

/* ---- Registration ----------------------------------------------------------------------- */

struct enable_answer {
    struct im_worker *worker;
    struct strbuf ticket;
};

static void enable_committed(int rc, const Store__Result *result, void *arg)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct enable_answer *answer = arg;

    xmpp_iq_settle_remote(
        answer->worker, strbuf_span(&answer->ticket),
        xmpp_iq_is_done(rc, result)
            ? NULL
            : stanza_error_node(&arena, STANZA_ERROR_RESOURCE_CONSTRAINT, NULL));
    strbuf_done(&answer->ticket);
    free(answer);
}

/* The answer is routed to the session's full JID after the commit. */
static void enable_commit(const struct xmpp_iq *iq, struct object_batch *batch)
{
    struct stanza stanza = *iq->stanza;
    struct replica_status status;

    replica_status(im_replica(iq->xmpp->im), &status);
    if (batch->count == 0) {
        xmpp_iq_result(iq, NULL);
        return;
    }
    if (!status.is_ready) {
        xmpp_iq_fail(iq, STANZA_ERROR_RESOURCE_CONSTRAINT);
        return;
    }
    struct enable_answer *answer = mem_zeroed(1, sizeof(*answer));
    answer->worker = iq->worker;
    stanza.from = session_info_address(iq->xmpp->session);
    stanza.to = address_full(&iq->to);
    xmpp_iq_ticket(&(struct xmpp_iq){.stanza = &stanza}, &answer->ticket);
    im_commit(iq->worker, object_batch_command(batch), enable_committed, answer);
    session_handled(iq->xmpp->session, iq->n);
}

static bool enable_refuse(const struct xmpp_iq *iq, enum stanza_error_condition condition,
                          const char *text)
{
    xmpp_iq_fail_with(iq, stanza_error_node(iq->arena, condition, text));
    return false;
}

static bool enable_read_keys(const struct xmpp_iq *iq, const struct xml_node *form,
                             Admin__PushDevice *device)
{
    CLEANUP(strbuf_done) struct strbuf keys = {0};
    const struct span point = dataform_value(dataform_field(form, "p256dh"), iq->arena);
    const struct span secret = dataform_value(dataform_field(form, "auth"), iq->arena);

    if (point.size && secret.size)
        strbuf_printf(&keys, "%.*s %.*s", SPAN_ARG(point), SPAN_ARG(secret));
    device->options = arena_text(iq->arena, strbuf_span(&keys));
    return web_push_are_keys(strbuf_span(&keys)) ||
           enable_refuse(iq, STANZA_ERROR_BAD_REQUEST,
                         "the fields p256dh and auth are not a subscription's keys");
}

static bool enable_read_app(const struct xmpp_iq *iq, const struct xml_node *form,
                            Admin__PushDevice *device)
{
    const struct span name =
        form ? dataform_value(dataform_field(form, "app"), iq->arena) : SPAN_NONE;
    Admin__PushApp *app = NULL;

    if (name.size == 0 || name.size > OBJECT_TEXT_MAX ||
        OBJECT_READ(xmpp_iq_view(iq), kinds_push_app, name, iq->arena, &app) != 1)
        return enable_refuse(iq, STANZA_ERROR_ITEM_NOT_FOUND,
                             "the field app names no push app");
    const bool is_web = push_provider_of(app) == PUSH_PROVIDER_WEB;
    if (!push_provider_is_token(app, span_text(device->token)))
        return is_web ? enable_refuse(iq, STANZA_ERROR_NOT_ALLOWED,
                                      "this push service is not permitted")
                      : enable_refuse(iq, STANZA_ERROR_BAD_REQUEST,
                                      "the node is not a device token");
    device->app = app->name;
    return !is_web || enable_read_keys(iq, form, device);
}

static bool enable_read_service(const struct xmpp_iq *iq, const struct xml_node *form,
                                Admin__PushDevice *device)
{
    CLEANUP(strbuf_done) struct strbuf options = {0};
    const struct im *im = iq->xmpp->im;
    const struct span service = span_text(device->service);

    if (!push_device_permits(push_device_settings(xmpp_iq_view(iq), iq->arena), service))
        return enable_refuse(iq, STANZA_ERROR_NOT_ALLOWED,
                             "this push service is not permitted");
    if (im_realm(im, service) != ROUTING_COMPONENT &&
        im_peer_of(im, service) != ROUTING_FEDERATION)
        return enable_refuse(iq, STANZA_ERROR_REMOTE_SERVER_NOT_FOUND,
                             "the push service is neither a component nor federated");
    if (form)
        xml_writer_node(&options, form, SPAN(XMPP_NS_PUBSUB));
    if (options.size > ENABLE_OPTIONS_MAX)
        return enable_refuse(iq, STANZA_ERROR_POLICY_VIOLATION,
                             "the options exceed 4096 bytes");
    device->options = arena_text(iq->arena, strbuf_span(&options));
    return true;
}

/* At the limit, the oldest registration is removed. */
static void enable_store(const struct xmpp_iq *iq, Admin__PushDevice *device)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    const struct push_device_list known =
        push_device_list(xmpp_iq_view(iq), iq->requester, iq->arena);
    const Admin__PushDevice *oldest = NULL, *same = NULL;
    unsigned char random[ENABLE_HANDLE_SIZE];
    char digits[2 * ENABLE_HANDLE_SIZE];
    const struct span session_id = session_info_id(iq->xmpp->session);
    READ_OWNED Store__SessionRow *session = NULL;
    READ_OWNED Store__UserRow *user = NULL;

    entropy_fill(random, sizeof(random));
    device->name = push_device_name(iq->requester, device, iq->arena);
    device->handle = arena_text(iq->arena, hex_write(span_of(random, sizeof(random)), digits));
    device->resource =
        arena_text(iq->arena, im_resource(session_info_address(iq->xmpp->session)));
    device->registered_us = wallclock_us();
    device->login_session = iq->xmpp->login.token.session;
    device->login_subject = iq->xmpp->login.token.subject;
    device->login_ms = iq->xmpp->login.token.login_ms;
    device->device_password = iq->xmpp->login.device_password;
    device->pushed_index = replica_applied(im_replica(iq->xmpp->im));
    if (read_user(xmpp_iq_view(iq), iq->requester, &user) == 1) {
        device->user_created_us = user->created_us;
        device->credentials_index = user->credentials_index;
    }
    if (read_session(xmpp_iq_view(iq), session_id, &session) == 1)
        device->bind_index = session->bind_index;
    for (size_t i = 0; i < known.count; i++) {
        if (strcmp(known.devices[i]->name, device->name) == 0)
            same = known.devices[i];
        if (!oldest || known.devices[i]->registered_us < oldest->registered_us)
            oldest = known.devices[i];
    }
    if (same)
        device->pushed_us = same->pushed_us;
    else if (oldest && known.count == PUSH_DEVICE_COUNT_MAX)
        push_device_stage_removal(&batch, oldest);
    push_device_stage(&batch, device, OBJECT_BATCH_PUT);
    session_expect_push(iq->xmpp->session);
    push_room_stage_entered(&batch, xmpp_iq_view(iq), session_id, device);
    enable_commit(iq, &batch);
}

static void enable_remove(const struct xmpp_iq *iq, const Admin__PushDevice *asked)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    const struct push_device_list known =
        push_device_list(xmpp_iq_view(iq), iq->requester, iq->arena);

    for (size_t i = 0; i < known.count; i++)
        if (strcmp(known.devices[i]->service, asked->service) == 0 &&
            (!asked->token[0] || strcmp(known.devices[i]->token, asked->token) == 0))
            push_device_stage_removal(&batch, known.devices[i]);
    enable_commit(iq, &batch);
}

void iq_push_handle(struct xmpp_iq *iq, const struct xml_node *payload)
{
    Admin__PushDevice device = ADMIN__PUSH_DEVICE__INIT;
    const struct span jid = xml_node_attr(payload, "jid"),
                      node = xml_node_attr(payload, "node");
    const struct xml_node *form = dataform_find(payload);
    struct address service;

    if (iq->stanza->type != STANZA_SET || jid.size == 0 || node.size > ENABLE_NODE_MAX ||
        address_parse_in(jid, iq->arena, &service) < 0) {
        xmpp_iq_fail(iq, STANZA_ERROR_BAD_REQUEST);
        return;
    }
    const bool is_direct = span_equal(address_full(&service), routing_domain(iq->requester));
    if (!is_direct)
        device.service = arena_text(iq->arena, address_full(&service));
    if (node.size)
        device.token = arena_text(iq->arena, node);
    if (span_is(payload->name, "disable"))
        enable_remove(iq, &device);
    else if (!push_device_settings(xmpp_iq_view(iq), iq->arena)->enabled)
        xmpp_iq_fail(iq, STANZA_ERROR_SERVICE_UNAVAILABLE);
    else if (is_direct ? enable_read_app(iq, form, &device)
                       : enable_read_service(iq, form, &device))
        enable_store(iq, &device);
}

void iq_push_advertise(const struct xmpp_iq *iq, struct xml_node *query)
{
    if (push_device_settings(xmpp_iq_view(iq), iq->arena)->enabled)
        xml_node_set(iq->arena,
                     xml_node_add_new(iq->arena, query, "feature", XMPP_NS_DISCO_INFO), "var",
                     SPAN(IQ_PUSH_NS));
}

/* ---- Requests to the push service -------------------------------------------------------- */

void iq_push_publish(struct im_worker *w, const Admin__PushDevice *device, const char *sender,
                     const char *text)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf body = {0};
    struct xml_node *pubsub = xml_node_new(&arena, "pubsub", XMPP_NS_PUBSUB);
    struct xml_node *publish = xml_node_add_new(&arena, pubsub, "publish", XMPP_NS_PUBSUB);
    struct xml_node *item = xml_node_add_new(&arena, publish, "item", XMPP_NS_PUBSUB);
    struct xml_node *summary = dataform_new(&arena, "submit", "urn:xmpp:push:summary");

    xml_node_set(&arena, publish, "node", packet_optional(device->token));
    (void)dataform_add_field(&arena, summary, "message-count", NULL, SPAN("1"));
    if (sender)
        (void)dataform_add_field(&arena, summary, "last-message-sender", NULL,
                                 span_text(sender));
    /* Services wake an iOS device only for a notification with a body. */
    (void)dataform_add_field(&arena, summary, "last-message-body", NULL, span_text(text));
    xml_node_add(xml_node_add_new(&arena, item, "notification", IQ_PUSH_NS), summary);
    if (device->options[0])
        xml_node_add_raw(&arena,
                         xml_node_add_new(&arena, pubsub, "publish-options", XMPP_NS_PUBSUB),
                         span_text(device->options));
    xml_writer_node(&body, pubsub, SPAN(XMPP_NS_CLIENT));
    struct packet *p =
        packet_new(&(struct packet){.kind = PACKET_IQ_SET,
                                    .from = routing_domain(span_text(device->name)),
                                    .to = span_text(device->service),
                                    .id = span_text(device->handle),
                                    .body = strbuf_span(&body)});
    remote_domain_answer(w, p);
    packet_unref(p);
}

static void enable_forgotten(int rc, const Store__Result *result, void *arg)
{
    (void)result, (void)arg;
    if (rc == 0)
        metric_add(metric_counter("push_registrations_removed_total",
                                  "Push registrations that their provider called invalid."),
                   1);
}

static void enable_noted(int rc, const Store__Result *result, void *arg)
{
    (void)rc, (void)result, (void)arg;
}

static bool enable_is_temporary(const struct xml_node *error)
{
    const enum stanza_error_condition condition = stanza_error_parse(error);
    return span_is(xml_node_attr(error, "type"), "wait") ||
           condition == STANZA_ERROR_INTERNAL_SERVER_ERROR ||
           condition == STANZA_ERROR_SERVICE_UNAVAILABLE ||
           condition == STANZA_ERROR_REMOTE_SERVER_NOT_FOUND ||
           condition == STANZA_ERROR_REMOTE_SERVER_TIMEOUT;
}

/* Services also use lasting conditions for a passing failure of Apple or Google, so only an
 * unknown node ends the registration at once. */
static bool enable_is_over(const struct xml_node *error, const Admin__PushAppStatus *failing)
{
    const enum stanza_error_condition condition = stanza_error_parse(error);
    return condition == STANZA_ERROR_ITEM_NOT_FOUND || condition == STANZA_ERROR_GONE ||
           (failing && push_device_is_refused(failing->since_us, wallclock_us()));
}

void iq_push_answered(struct im_worker *w, const struct stanza *answer, struct span from)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    const struct statedb_view *view = im_view(im_worker_im(w));
    const struct xml_node *error = answer->type == STANZA_ERROR
                                       ? xml_node_child(answer->node, "error", XMPP_NS_CLIENT)
                                       : NULL;
    Admin__PushAppStatus status = ADMIN__PUSH_APP_STATUS__INIT;
    Admin__PushAppStatus *failing = NULL;
    Admin__PushDevice *device = NULL;

    if ((error && enable_is_temporary(error)) ||
        answer->id.size != 2 * (size_t)ENABLE_HANDLE_SIZE ||
        OBJECT_FIND(view, kinds_push_device, "handle", answer->id, &arena, &device) != 1 ||
        !span_is(from, device->service))
        return;
    if (OBJECT_READ(view, kinds_push_status, answer->id, &arena, &failing) != 1)
        failing = NULL;
    const bool is_over = error && enable_is_over(error, failing);
    if (is_over)
        push_device_stage_removal(&batch, device);
    if (failing && (is_over || !error))
        object_batch_delete(&batch, &kinds_push_status, answer->id)->is_required = false;
    if (!failing && !is_over && error) {
        status.name = device->handle;
        status.error =
            arena_text(&arena, span_text(stanza_error_name(stanza_error_parse(error))));
        status.since_us = wallclock_us();
        object_batch_put(&batch, &kinds_push_status, &status, OBJECT_BATCH_CREATE)
            ->row->expires_us = push_device_expiry_us(device);
    }
    if (batch.count)
        im_commit(w, object_batch_command(&batch), is_over ? enable_forgotten : enable_noted,
                  NULL);
}
