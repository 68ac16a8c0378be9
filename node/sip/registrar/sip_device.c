/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/registrar/sip_device.h"

#include "base/util/cleanup.h"
#include "base/util/fnv.h"
#include "cluster/services/config/cluster_settings.h"
#include "node/im/hub/hub_publish.h"
#include "proto/sip/sip_text.h"

uint64_t sip_device_of(const struct sip_incoming *request, bool *ret_is_direct)
{
    const struct sip_msg *m = request->message;
    struct span last = SPAN_NONE;
    size_t count = 0;
    uint64_t hash = FNV_64_START;
    for (size_t i = 0; i < m->header_count; i++) {
        struct span list = m->headers[i].value;
        if (m->headers[i].name.size != strlen("Via") || !sip_text_is(m->headers[i].name, "Via"))
            continue;
        for (struct span via; (via = sip_text_next(&list, ',')).ptr; count++)
            last = via;
    }
    *ret_is_direct = count == 1 && request->admitted == SIP_ADMIT_USER;
    if (*ret_is_direct)
        return fnv_64_add(hash, span_of(&request->source, sizeof(request->source))) | 1;
    const struct span address = sip_text_param(last, "received");
    const struct span port = sip_text_param(last, "rport");
    if (port.size == 0)
        hash = fnv_64_add(hash, sip_text_value(last));
    return fnv_64_add(fnv_64_add(hash, address), port) | 1;
}

/* Seconds until the last reachable binding of the device expires; 0 if it has none. */
static uint32_t device_lifetime(const struct sip_registrar *registrar, struct span user,
                                uint64_t device)
{
    const uint64_t now_ms = loop_now_ms(registrar->context->loop);
    uint64_t end_ms = now_ms;
    for (const struct sip_bindings_entry *e = sip_bindings_of(registrar, user); e; e = e->next)
        if (!e->is_down && sip_bindings_read(e->record).device == device &&
            e->record->expires_ms > end_ms)
            end_ms = e->record->expires_ms;
    return (uint32_t)((end_ms - now_ms + 999) / 1000);
}

/* Reports the device as gone, or in the given state, whichever its bindings say. */
static void device_report(const struct sip_bindings_entry *entry, uint64_t former,
                          enum publication_device_state state)
{
    CLEANUP(strbuf_done) struct strbuf source = {0};
    const struct sip_context *context = entry->registrar->context;
    const struct sip_bindings_value binding = sip_bindings_read(entry->record);
    const uint32_t lifetime_s = device_lifetime(entry->registrar, binding.user, binding.device);
    hub_publish_set_device(
        context->hub, binding.user,
        &(struct publication_device){binding.device, former,
                                     lifetime_s ? state : PUBLICATION_DEVICE_GONE});
    if (!lifetime_s)
        return;
    const struct presence_state_tuple tuple = {.id = SPAN("registered"), .is_open = true};
    strbuf_add(&source, SPAN("registration/"));
    strbuf_add_number(&source, binding.device);
    const struct publication_request request = {
        .user = binding.user,
        .origin = COMPOSITION_REGISTRATION,
        .source = strbuf_span(&source),
        .is_untagged = true,
        .state =
            presence_state_new(&(struct presence_state){.tuples = &tuple, .tuple_count = 1}),
        .lifetime_s = context->settings->sip_has_presence_from_registration ? lifetime_s : 0,
        .stamp = binding.stamp,
        .device = binding.device};
    hub_publish(context->hub, &request, NULL, NULL);
    presence_state_unref(request.state);
}

static void device_flow_changed(struct sip_flow_watch *watch, bool is_alive)
{
    struct sip_bindings_entry *entry = watch->arg;
    entry->is_down = !is_alive;
    device_report(entry, 0, PUBLICATION_DEVICE_CONNECTED);
}

static void device_wait_expired(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    device_flow_changed(&((struct sip_bindings_entry *)arg)->watch, false);
}

/* False if the device's connection is not open on this node. */
static bool device_watch(struct sip_bindings_entry *entry)
{
    const struct sip_bindings_value binding = sip_bindings_read(entry->record);
    sip_device_release(entry);
    entry->watch.changed = device_flow_changed;
    entry->watch.arg = entry;
    return !binding.is_direct ||
           sip_flow_watch(entry->registrar->context, &binding.flow, &entry->watch);
}

void sip_device_registered(struct sip_bindings_entry *entry, uint64_t former)
{
    entry->is_down = !device_watch(entry);
    device_report(entry, former,
                  sip_bindings_read(entry->record).is_continued ? PUBLICATION_DEVICE_CONNECTED
                                                                : PUBLICATION_DEVICE_RESTARTED);
}

void sip_device_adopted(struct sip_bindings_entry *entry)
{
    const struct sip_context *context = entry->registrar->context;
    if (device_watch(entry))
        return;
    entry->reconnect = (struct wheel_timer){.expired = device_wait_expired, .arg = entry};
    loop_timer_after(context->loop, &entry->reconnect, context->settings->resume_window_ms);
}

void sip_device_unbound(struct sip_bindings_entry *entry)
{
    device_report(entry, 0, PUBLICATION_DEVICE_CONNECTED);
}

void sip_device_release(struct sip_bindings_entry *entry)
{
    entry->is_down = false;
    sip_flow_unwatch(&entry->watch);
    wheel_cancel(loop_wheel(entry->registrar->context->loop), &entry->reconnect);
}
