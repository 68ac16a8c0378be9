/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/iq/iq_device_password.h"

#include <openssl/crypto.h>

#include "admin/access/audit_trail.h"
#include "admin/admin_local_call.h"
#include "admin/users/room_options.h"
#include "base/event/pool.h"
#include "base/sys/entropy.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/decimal.h"
#include "base/util/mem.h"
#include "base/util/utc_time.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/directory/phone_credential.h"
#include "cluster/services/grant/grant.h"
#include "cluster/services/oauth/oauth_keys.h"
#include "node/auth/auth_device.h"
#include "node/im/core/im.h"
#include "node/im/core/im_commit.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "node/xmpp/iq/iq_command.h"
#include "proto/auth/device_secret.h"
#include "proto/auth/verifier_record.h"
#include "proto/rpc/object/object_rules.h"
#include "replication/apply/refusal.h"
#include "replication/raft/command.h"
#include "replication/read/read_device_password.h"

#define DEVICE_STALE "Sign in again to make a device password"

enum { DEVICE_CLOCK_SKEW_S = 300 }; /* of the issuer of a token */

/* A change in progress:
 *
 *     device_create -> device_derive (pool) -> device_derived -> device_record
 *     device_revoke ------------------------------------------> device_record
 *     device_record -> the audit record (admin loop) -> device_recorded -> device_committed
 *
 * After iq_device_password_cancel(), the next step only frees it. */
struct iq_device_password_change {
    struct pool_job job;
    struct xmpp_session *xmpp; /* NULL: cancelled */
    uint64_t n;
    struct strbuf ticket;
    struct arena arena;
    Store__DevicePasswordChange command;
    Store__DevicePassword device; /* the new one, or the ID and label of the revoked one */
    Store__MessagePut notice;
    char password[DEVICE_SECRET_TEXT_SIZE];
    uint8_t hash[DEVICE_SECRET_HASH_SIZE];
    struct verifier_record_set set;
};

static void device_refuse(const struct xmpp_iq *iq, enum stanza_error_condition condition,
                          const char *text)
{
    xmpp_iq_fail_with(iq, stanza_error_node(iq->arena, condition, text));
}

static void device_set_time(struct arena *arena, struct xml_node *item, const char *name,
                            uint64_t us)
{
    char text[UTC_TIME_SIZE];
    if (us)
        xml_node_set_copy(arena, item, name,
                          span_text(utc_time_format(us, UTC_TIME_RFC3339, text)));
}

static struct xml_node *device_item(struct arena *arena, const Store__DevicePassword *device)
{
    struct xml_node *item = xml_node_new(arena, "device", IQ_DEVICE_PASSWORD_NS);
    char id[READ_DEVICE_PASSWORD_ID_SIZE];

    xml_node_set_copy(arena, item, "id", span_text(read_device_password_id(device->id, id)));
    xml_node_set(arena, item, "label", span_text(device->label));
    xml_node_set(arena, item, "protocol", span_text(device->is_sip ? "sip" : "xmpp"));
    xml_node_set(arena, item, "state",
                 span_text(read_device_password_state(device, monoclock_wall_us())));
    device_set_time(arena, item, "created", device->created_us);
    device_set_time(arena, item, "expires", device->expires_us);
    device_set_time(arena, item, "used", device->used_us);
    return item;
}

/* ---- Changes ---------------------------------------------------------------------------- */

static void device_change_free(struct iq_device_password_change *change)
{
    if (change->xmpp)
        change->xmpp->device_change = NULL;
    strbuf_done(&change->ticket);
    arena_wipe(&change->arena);
    OPENSSL_cleanse(change, sizeof(*change));
    free(change);
}

/* The pool or the loop has stopped, so the front end no longer exists. */
static void device_change_dropped(struct message *message)
{
    struct iq_device_password_change *change =
        CONTAINER_OF(message, struct iq_device_password_change, job.done);
    change->xmpp = NULL;
    device_change_free(change);
}

static struct iq_device_password_change *device_change_new(const struct xmpp_iq *iq)
{
    struct iq_device_password_change *change = mem_zeroed(1, sizeof(*change));
    change->job.done.discard = device_change_dropped;
    change->job.home = im_worker_loop(iq->worker);
    change->xmpp = iq->xmpp;
    change->n = iq->n;
    xmpp_iq_ticket(iq, &change->ticket);
    store__device_password_change__init(&change->command);
    store__device_password__init(&change->device);
    change->command.user = arena_text(&change->arena, iq->requester);
    iq->xmpp->device_change = change;
    return change;
}

static void device_audit(const struct iq_device_password_change *change, enum rpc_status status,
                         struct message *recorded)
{
    const struct xmpp_session *f = change->xmpp;
    CLEANUP(strbuf_done) struct strbuf text = {0};
    char id[READ_DEVICE_PASSWORD_ID_SIZE];

    strbuf_printf(&text, "%s%s %s", status == RPC_STATUS_OK ? "" : "not confirmed: ",
                  read_device_password_id(change->device.id, id), change->device.label);
    const struct audit_trail_event event = {.operation = change->command.created
                                                             ? "XMPP/createDevicePassword"
                                                             : "XMPP/revokeDevicePassword",
                                            .caller = iq_command_caller(f, RPC_ROLE_UNSET),
                                            .users = f->user,
                                            .status = status,
                                            .message = text.data};
    if (f->admin)
        admin_local_call_record(f->admin, &event, recorded);
    else if (recorded)
        loop_reply(im_worker_loop(f->worker), recorded);
}

static struct xml_node *device_error(struct arena *arena, int rc, const Store__Result *result)
{
    const enum refusal refusal = rc == 0 ? refusal_of(result) : REFUSAL_NONE;

    if (refusal == REFUSAL_TOO_MANY_TOKENS)
        return stanza_error_node(arena, STANZA_ERROR_POLICY_VIOLATION,
                                 "You have too many device passwords; revoke one first");
    if (refusal == REFUSAL_CREDENTIALS_CHANGED)
        return stanza_error_node(arena, STANZA_ERROR_NOT_AUTHORIZED, DEVICE_STALE);
    return stanza_error_node(arena,
                             rc == 0 && result->outcome == STORE__RESULT__OUTCOME__NOT_FOUND
                                 ? STANZA_ERROR_ITEM_NOT_FOUND
                                 : STANZA_ERROR_RESOURCE_CONSTRAINT,
                             NULL);
}

static void device_committed(int rc, const Store__Result *result, void *arg)
{
    struct iq_device_password_change *change = arg;
    struct session *s = change->xmpp ? change->xmpp->session : NULL;
    struct arena *arena = &change->arena;
    struct xml_node *item = NULL;

    if (s && rc == 0 && result->outcome == STORE__RESULT__OUTCOME__DONE) {
        if (change->command.created) {
            item = device_item(arena, &change->device);
            xml_node_set(arena, item, "password", span_text(change->password));
        }
        xmpp_iq_accept(s, strbuf_span(&change->ticket), item);
    } else if (s) {
        device_audit(change, RPC_STATUS_ABORTED, NULL);
        xmpp_iq_refuse_with(s, strbuf_span(&change->ticket), device_error(arena, rc, result));
    }
    const uint64_t n = change->n;
    device_change_free(change);
    if (s)
        session_handled(s, n);
}

static void device_recorded(struct message *message, void *owner)
{
    struct iq_device_password_change *change =
        CONTAINER_OF(message, struct iq_device_password_change, job.done);
    (void)owner;

    if (change->xmpp)
        im_commit(
            change->xmpp->worker,
            STORE_COMMAND(DEVICE_PASSWORD_CHANGE, device_password_change, &change->command),
            device_committed, change);
    else
        device_change_free(change);
}

/* Before the commit, because a session that ends meanwhile gets no result. */
static void device_record(struct iq_device_password_change *change)
{
    change->job.done.deliver = device_recorded;
    device_audit(change, RPC_STATUS_OK, &change->job.done);
}

void iq_device_password_cancel(struct xmpp_session *f, bool has_session)
{
    struct iq_device_password_change *change = STEAL(f->device_change);
    if (!change)
        return;
    change->xmpp = NULL;
    if (has_session) {
        xmpp_iq_refuse(f->session, strbuf_span(&change->ticket),
                       STANZA_ERROR_RESOURCE_CONSTRAINT);
        session_handled(f->session, change->n);
    }
}

/* ---- Making one ------------------------------------------------------------------------- */

static void device_derive(struct pool_job *job)
{
    struct iq_device_password_change *change =
        CONTAINER_OF(job, struct iq_device_password_change, job);
    struct verifier_record_set *set = &change->set;

    for (size_t i = 0; i < set->count; i++) {
        const struct scram_verifier salted = set->verifiers[i];
        if (scram_verifier_derive(salted.kind, span_text(change->password),
                                  span_of(salted.salt, salted.salt_size), salted.iterations,
                                  &set->verifiers[i]) < 0)
            continue;
        verifier_record_fill(&set->verifiers[i], &set->records[i]);
        set->pointers[change->device.n_verifiers++] = &set->records[i];
    }
    change->device.verifiers = set->pointers;
}

static void device_derived(struct message *message, void *owner)
{
    struct iq_device_password_change *change =
        CONTAINER_OF(message, struct iq_device_password_change, job.done);
    (void)owner;

    if (change->xmpp)
        device_record(change);
    else
        device_change_free(change);
}

/* Makes the secret, and what is stored of it apart from SCRAM's keys. */
static bool device_make_secret(const struct xmpp_iq *iq,
                               struct iq_device_password_change *change)
{
    const struct statedb_view *view = xmpp_iq_view(iq);
    uint8_t random[DEVICE_SECRET_RANDOM_SIZE];
    Admin__EndUser *user = NULL;

    entropy_fill(random, sizeof(random));
    device_secret_make(random, change->password);
    OPENSSL_cleanse(random, sizeof(random));
    while (!change->device.id)
        entropy_fill(&change->device.id, sizeof(change->device.id));
    if (change->device.is_sip) {
        if (directory_user_by_address(view, iq->requester, &change->arena, &user) != 1)
            return false;
        user->sip_password = arena_text(&change->arena, span_text(change->password));
        phone_credential_set(user, &change->arena);
        change->device.sip_digests = user->sip_digests;
        return true;
    }
    device_secret_hash(span_text(change->password), change->hash);
    change->device.hash = (ProtobufCBinaryData){sizeof(change->hash), change->hash};
    for (struct verifier_record_set *set = &change->set; set->count < SCRAM_VERIFIER_KINDS;
         set->count++)
        if (auth_device_salt(view, iq->requester, (enum scram_verifier_kind)(set->count + 1),
                             &set->verifiers[set->count]) < 0)
            return false;
    return true;
}

static void device_make_notice(struct iq_device_password_change *change,
                               const struct cluster_settings *settings)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    Store__MessagePut *put = &change->notice;
    char id[READ_DEVICE_PASSWORD_ID_SIZE];

    strbuf_printf(
        &text,
        "A device password named \"%s\" was made for your account. If you did not make "
        "it, revoke it in the web client's settings and tell your help desk.",
        change->device.label);
    store__message_put__init(put);
    put->is_from_server = true;
    put->to = change->command.user;
    put->class_ = STORE__MESSAGE_CLASS__KEEP;
    put->kind = ROOM_OPTIONS_KIND_CHAT;
    put->body = room_options_element("body", text.data, &change->arena);
    put->id =
        arena_text(&change->arena, span_text(read_device_password_id(change->device.id, id)));
    put->inbox_max = settings->inbox_max;
    put->is_unarchived = !settings->has_archive;
    put->is_online_only = !settings->has_offline;
    change->command.notice = put;
}

/* Whether the user has just logged in to the web client, and nobody has revoked that login. */
static bool device_is_login_fresh(const struct xmpp_iq *iq)
{
    const struct xmpp_login *login = &iq->xmpp->login;
    const uint64_t login_s = login->web_login_s, now_s = monoclock_wall_us() / 1000000;
    const struct grant grant = {.kind = GRANT_TOKEN,
                                .user = iq->requester,
                                .stamp.login_ms = login->token.login_ms ? login->token.login_ms
                                                                        : login_s * 1000 + 999,
                                .logins = {login->token.session, login->token.subject},
                                .client = OAUTH_KEYS_WEB_CLIENT};

    return login_s + IQ_DEVICE_PASSWORD_LOGIN_S > now_s &&
           login_s <= now_s + DEVICE_CLOCK_SKEW_S &&
           grant_check(xmpp_iq_view(iq), &grant) == GRANT_VALID;
}

/* Fills in label, is_sip and expires_us. Returns NULL, or what is wrong. */
static const char *device_parse(const struct xml_node *payload, uint32_t days_max,
                                struct arena *arena, Store__DevicePassword *device)
{
    static const struct object_field label = {"label", .max = IQ_DEVICE_PASSWORD_LABEL_MAX};
    const struct span protocol = xml_node_attr(payload, "protocol");
    const struct span days_text = xml_node_attr(payload, "days");
    struct object_error error;
    uint64_t days = days_max;

    device->label = arena_text(arena, xml_node_attr(payload, "label"));
    device->is_sip = span_is(protocol, "sip");
    if (!device->label[0] || !object_rules_check_text(&label, device->label, arena, &error))
        return "The label must be one line of 1 to 100 bytes";
    if (!device->is_sip && !span_is(protocol, "xmpp"))
        return "The protocol must be xmpp or sip";
    if (days_text.size && (decimal_u64(days_text, &days) < 0 || days == 0 ||
                           days > (days_max ? days_max : IQ_DEVICE_PASSWORD_DAYS_MAX)))
        return "The days must be a number from 1 to the longest lifetime that is allowed";
    device->created_us = monoclock_wall_us();
    device->expires_us = days ? device->created_us + days * UTC_TIME_DAY_US : 0;
    return NULL;
}

static void device_create(const struct xmpp_iq *iq, const struct xml_node *payload,
                          const struct cluster_settings *settings)
{
    if (settings->auth_device_passwords == 0) {
        device_refuse(iq, STANZA_ERROR_NOT_ALLOWED, "Device passwords are turned off");
        return;
    }
    if (!device_is_login_fresh(iq)) {
        device_refuse(iq, STANZA_ERROR_NOT_AUTHORIZED, DEVICE_STALE);
        return;
    }
    struct iq_device_password_change *change = device_change_new(iq);
    const char *wrong = device_parse(payload, settings->auth_device_password_days,
                                     &change->arena, &change->device);
    change->command.created = &change->device;
    change->command.login_index = iq->xmpp->login_index;
    change->command.count_max = settings->auth_device_passwords;
    change->job.work = device_derive;
    change->job.done.deliver = device_derived;
    if (!wrong && device_make_secret(iq, change)) {
        device_make_notice(change, settings);
        if (pool_submit(iq->xmpp->pool, &change->job) == 0) {
            session_defer(iq->xmpp->session, iq->n);
            return;
        }
    }
    device_change_free(change);
    device_refuse(iq, wrong ? STANZA_ERROR_BAD_REQUEST : STANZA_ERROR_RESOURCE_CONSTRAINT,
                  wrong);
}

/* ---- Requests --------------------------------------------------------------------------- */

static void device_revoke(const struct xmpp_iq *iq, const Store__DevicePassword *device)
{
    if (!device) {
        device_refuse(iq, STANZA_ERROR_ITEM_NOT_FOUND, "There is no such device password");
        return;
    }
    struct iq_device_password_change *change = device_change_new(iq);
    change->command.revoked = change->device.id = device->id;
    change->device.label = arena_text(&change->arena, span_text(device->label));
    session_defer(iq->xmpp->session, iq->n);
    device_record(change);
}

static void device_list(const struct xmpp_iq *iq, const Store__DevicePasswords *list,
                        const struct cluster_settings *settings)
{
    struct xml_node *reply = xml_node_new(iq->arena, "list", IQ_DEVICE_PASSWORD_NS);

    xml_node_set_number(iq->arena, reply, "max", settings->auth_device_passwords);
    xml_node_set_number(iq->arena, reply, "days", settings->auth_device_password_days);
    xml_node_set(iq->arena, reply, "fresh",
                 span_text(device_is_login_fresh(iq) ? "true" : "false"));
    for (size_t i = 0; i < list->n_items; i++)
        xml_node_add(reply, device_item(iq->arena, list->items[i]));
    xmpp_iq_result(iq, reply);
}

void iq_device_password_handle(struct xmpp_iq *iq, const struct xml_node *payload)
{
    const bool is_list = xml_node_is(payload, "list", IQ_DEVICE_PASSWORD_NS);
    Store__DevicePasswords *list = NULL;
    struct cluster_settings settings;

    cluster_settings_get(&settings, xmpp_iq_view(iq));
    if (is_list != (iq->stanza->type == STANZA_GET))
        xmpp_iq_fail(iq, STANZA_ERROR_BAD_REQUEST);
    else if (iq->xmpp->login.device_password)
        device_refuse(iq, STANZA_ERROR_FORBIDDEN, "A device password opens only chat");
    else if (read_device_password_load(xmpp_iq_view(iq), iq->requester, iq->arena, &list) < 0 ||
             (!is_list && iq->xmpp->device_change)) /* one at a time */
        xmpp_iq_fail(iq, STANZA_ERROR_RESOURCE_CONSTRAINT);
    else if (is_list)
        device_list(iq, list, &settings);
    else if (xml_node_is(payload, "revoke", IQ_DEVICE_PASSWORD_NS))
        device_revoke(iq, read_device_password_named(list, xml_node_attr(payload, "id")));
    else
        device_create(iq, payload, &settings);
}
