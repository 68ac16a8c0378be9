/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/push/push_device.h"

#include <openssl/sha.h>

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/hex.h"
#include "base/util/strbuf.h"
#include "base/util/utc_time.h"
#include "cluster/services/grant/grant_revocation.h"
#include "cluster/services/object/object_store.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read_object.h"
#include "replication/read/routing.h"

static_assert((int)KINDS_PUSH_DEVICE == (int)READ_OBJECT_PUSH_DEVICE,
              "the applier knows the kind");

enum { REGISTRATION_HASH_SIZE = 12 };

const Admin__PushSettings *push_device_settings(const struct statedb_view *view,
                                                struct arena *arena)
{
    static const Admin__PushSettings off = ADMIN__PUSH_SETTINGS__INIT;
    Admin__PushSettings *settings = NULL;

    if (OBJECT_READ(view, kinds_push_settings, SPAN(OBJECT_SINGLETON_NAME), arena, &settings) !=
        1)
        return &off;
    if (!settings->call_text[0]) /* also in settings that an earlier release stored */
        settings->call_text = settings->alert_text;
    if (!settings->missed_call_text[0])
        settings->missed_call_text = UNCONST("Missed call");
    return settings;
}

bool push_device_permits(const Admin__PushSettings *settings, struct span service)
{
    for (size_t i = 0; i < settings->n_services; i++)
        if (span_is(routing_domain(service), settings->services[i]))
            return true;
    return settings->n_services == 0;
}

uint64_t push_device_expiry_us(const Admin__PushDevice *device)
{
    return device->registered_us + PUSH_DEVICE_LIFETIME_DAYS * UTC_TIME_DAY_US;
}

bool push_device_is_refused(uint64_t since_us, uint64_t now_us)
{
    return now_us >= since_us + PUSH_DEVICE_REFUSED_DAYS * UTC_TIME_DAY_US;
}

struct registration_walk {
    struct push_device_list list;
    struct arena *arena;
    const struct statedb_view *view;
    struct span user;
};

static bool registration_keep(struct registration_walk *walk, const Admin__PushDevice *device)
{
    CLEANUP(strbuf_done) struct strbuf packed = {0};
    ProtobufCMessage *copy = NULL;
    const struct grant grant = {.kind = GRANT_PUSH,
                                .user = walk->user,
                                .stamp = {.credentials_index = device->credentials_index,
                                          .device_password = device->device_password}};
    const struct grant_login login =
        grant_login_of(device->login_session, device->login_subject, device->login_ms);

    if (push_device_expiry_us(device) < wallclock_us() ||
        grant_revocation_is_logged_out(walk->view, walk->user, &login) == 1 ||
        (device->credentials_index && grant_check(walk->view, &grant) > GRANT_VALID))
        return true;
    rpc_message_pack(&device->base, &packed);
    if (rpc_message_unpack(kinds_push_device.type, strbuf_span(&packed), walk->arena, &copy) ==
        0)
        walk->list.devices[walk->list.count++] = (Admin__PushDevice *)copy;
    return walk->list.count < PUSH_DEVICE_COUNT_MAX;
}

struct push_device_list push_device_list(const struct statedb_view *view, struct span user,
                                         struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf prefix = {0};
    struct registration_walk walk = {.arena = arena, .view = view, .user = user};

    strbuf_printf(&prefix, "%.*s/", SPAN_ARG(user));
    OBJECT_EACH_FROM (kinds_push_device, device, view, strbuf_span(&prefix), SPAN(""), NULL)
        if (!registration_keep(&walk, device))
            break;
    return walk.list;
}

char *push_device_name(struct span user, const Admin__PushDevice *device, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    unsigned char hash[SHA256_DIGEST_LENGTH];
    char digits[2 * REGISTRATION_HASH_SIZE];

    strbuf_printf(&text, "%s\n%s\n%s", device->service, device->app, device->token);
    (void)SHA256((const unsigned char *)text.data, text.size, hash);
    strbuf_clear(&text);
    strbuf_printf(&text, "%.*s/", SPAN_ARG(user));
    strbuf_add(&text, hex_write(span_of(hash, REGISTRATION_HASH_SIZE), digits));
    return arena_text(arena, strbuf_span(&text));
}

void push_device_stage(struct object_batch *batch, const Admin__PushDevice *device,
                       Store__ObjectOp__Mode mode)
{
    object_batch_put(batch, &kinds_push_device, device, mode)->row->expires_us =
        push_device_expiry_us(device);
}

void push_device_stage_removal(struct object_batch *batch, const Admin__PushDevice *device)
{
    object_batch_delete(batch, &kinds_push_device, span_text(device->name))->is_required =
        false;
}
