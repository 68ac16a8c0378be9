/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/registrar/sip_registrar.h"

#include "base/sys/metric.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "base/util/utf8.h"
#include "cluster/services/config/cluster_settings.h"
#include "node/sip/core/sip_admission.h"
#include "node/sip/core/sip_home.h"
#include "node/sip/core/sip_target.h"
#include "node/sip/registrar/sip_bindings.h"
#include "node/sip/registrar/sip_contact.h"
#include "node/sip/registrar/sip_device.h"
#include "node/sip/transport/sip_flow.h"
#include "proto/sip/sip_text.h"

enum { REGISTRAR_AGENT_MAX = 128 };

/* A REGISTER in progress, in the request's arena. */
struct registration {
    struct record_table_wait wait;
    struct sip_registrar *registrar;
    struct sip_incoming *request;
    struct span user;
    char ids[SIP_MSG_CONTACTS_MAX][SIP_CONTACT_ID_SIZE];
    uint32_t lifetimes_s[SIP_MSG_CONTACTS_MAX];
};

static struct record *registrar_record(const struct registration *r, size_t contact)
{
    return record_table_find(r->registrar->table,
                             span_of(r->ids[contact], SIP_CONTACT_ID_SIZE));
}

static void registrar_stored(struct record_table_wait *wait)
{
    CLEANUP(strbuf_done) struct strbuf headers = {0};
    /* A copy, which outlives the reply. */
    const struct registration r = *CONTAINER_OF(wait, struct registration, wait);
    const struct sip_msg *m = r.request->message;
    const size_t contact_count = m->contact_count;
    if (!r.registrar->table) {
        sip_incoming_reply_status(r.request, 503, "This node is stopping");
        return;
    }
    const uint64_t now_ms = loop_now_ms(r.registrar->context->loop);
    for (const struct sip_bindings_entry *e = sip_bindings_of(r.registrar, r.user); e;
         e = e->next) {
        const struct sip_bindings_value value = sip_bindings_read(e->record);
        const uint64_t left_ms =
            e->record->expires_ms > now_ms ? e->record->expires_ms - now_ms : 1;
        strbuf_printf(&headers, "Contact: <%.*s>%.*s;expires=%u\r\n", SPAN_ARG(value.contact),
                      SPAN_ARG(value.params), (unsigned)((left_ms + 999) / 1000));
    }
    if (m->path.size > 0 && sip_msg_has_item(m, "Supported", "path"))
        strbuf_printf(&headers, "Path: %.*s\r\n", SPAN_ARG(m->path));
    sip_flow_add_outbound(r.request, &headers);
    sip_incoming_reply(r.request, &(struct sip_incoming_response){
                                      .status = 200, .headers = strbuf_span(&headers)});
    for (size_t i = 0; i < contact_count; i++) {
        struct record *record = registrar_record(&r, i);
        if (record)
            sip_bindings_announce(r.registrar, record);
        if (record && r.registrar->registered)
            r.registrar->registered(r.registrar->context, record);
    }
}

/* An equal CSeq is a retransmission that another node may have answered. */
static bool registrar_is_out_of_order(const struct registration *r)
{
    const struct sip_msg *m = r->request->message;
    for (const struct sip_bindings_entry *e = sip_bindings_of(r->registrar, r->user); e;
         e = e->next) {
        const struct sip_bindings_value value = sip_bindings_read(e->record);
        bool is_named = m->has_wildcard_contact;
        for (size_t i = 0; i < m->contact_count; i++)
            is_named = is_named || registrar_record(r, i) == e->record;
        if (is_named && span_equal(value.call_id, m->call_id) && m->cseq < value.cseq)
            return true;
    }
    return false;
}

/* Removes the bindings that expire first, until at most max are left. */
static void registrar_trim(const struct registration *r, size_t max)
{
    for (;;) {
        struct record *first = NULL;
        size_t count = 0;
        for (const struct sip_bindings_entry *e = sip_bindings_of(r->registrar, r->user); e;
             e = e->next, count++)
            if (!first || e->record->expires_ms <= first->expires_ms)
                first = e->record;
        if (count <= max)
            return;
        sip_bindings_remove(r->registrar, first);
    }
}

/* The binding that the sender has from its last REGISTER: one that the request names, or else
 * one with its Call-ID. Zero if there is none. */
static struct sip_bindings_value registrar_find_former(const struct registration *r)
{
    const struct sip_msg *m = r->request->message;
    struct sip_bindings_value former = {.cseq = 0};
    for (size_t i = 0; i < m->contact_count; i++)
        if (r->lifetimes_s[i] > 0 && registrar_record(r, i))
            return sip_bindings_read(registrar_record(r, i));
    for (const struct sip_bindings_entry *e = sip_bindings_of(r->registrar, r->user); e;
         e = e->next) {
        const struct sip_bindings_value value = sip_bindings_read(e->record);
        if (span_equal(value.call_id, m->call_id) && value.cseq >= former.cseq)
            former = value;
    }
    return former;
}

/* Whether another contact of the request keeps this one's binding. After a reconnect, PJSIP
 * registers its new URI and removes the old one, both with its instance ID. */
static bool registrar_is_kept(const struct registration *r, size_t contact)
{
    for (size_t i = 0; i < r->request->message->contact_count; i++)
        if (r->lifetimes_s[i] > 0 && memcmp(r->ids[i], r->ids[contact], sizeof(r->ids[i])) == 0)
            return true;
    return false;
}

static void registrar_apply(const struct registration *r)
{
    const struct sip_msg *m = r->request->message;
    const struct sip_bindings_value former = registrar_find_former(r);
    const bool is_moved = memcmp(&former.flow, &r->request->source, sizeof(former.flow)) != 0;
    bool is_direct = false;
    const uint64_t device = sip_device_of(r->request, &is_direct);
    struct sip_bindings_value value = {
        .user = r->user,
        .device = device,
        .is_direct = is_direct,
        .former_flow = is_moved ? former.flow : former.former_flow,
        .is_continued = span_equal(former.call_id, m->call_id),
        .accepts_cpim = sip_msg_has_item(m, "Accept", "message/cpim"),
        .path = m->path,
        .user_agent = utf8_cut(sip_msg_header(m, "User-Agent"), REGISTRAR_AGENT_MAX),
        .call_id = m->call_id,
        .cseq = m->cseq,
        .is_from_trunk = r->request->admitted == SIP_ADMIT_TRUNK,
        .flow = r->request->source,
        .stamp = sip_grant_stamp(r->request, r->user)};
    if (m->has_wildcard_contact)
        registrar_trim(r, 0);
    for (size_t i = 0; i < m->contact_count; i++) {
        struct record *record = registrar_record(r, i);
        value.contact = m->contacts[i].uri.text;
        value.params = m->contacts[i].params;
        if (r->lifetimes_s[i] > 0 && !record)
            registrar_trim(r,
                           r->registrar->context->settings->sip_registrations_per_user_max - 1);
        if (r->lifetimes_s[i] > 0)
            sip_bindings_put(r->registrar, span_of(r->ids[i], SIP_CONTACT_ID_SIZE), &value,
                             r->lifetimes_s[i]);
        else if (record && !registrar_is_kept(r, i))
            sip_bindings_remove(r->registrar, record);
    }
    for (size_t i = 0; i < m->contact_count; i++)
        if (registrar_record(r, i))
            sip_device_registered(registrar_record(r, i)->data, former.device);
}

/* Sets *ret_why and returns a status if the request is refused, else 0. */
static unsigned registrar_judge(struct registration *r, const char **ret_why)
{
    const struct sip_msg *m = r->request->message;
    const enum sip_target_kind kind = sip_target_find(r->request, &m->to.uri, &r->user);
    *ret_why = "A user may not register for another";
    if (r->request->admitted == SIP_ADMIT_USER && !span_equal(r->user, r->request->sender))
        return 403;
    *ret_why = "No such user";
    if (kind != SIP_TARGET_USER)
        return 404;
    *ret_why = "Contact: * must stand alone, with Expires: 0";
    if (m->has_wildcard_contact && (m->contact_count > 0 || !m->has_expires || m->expires > 0))
        return 400;
    *ret_why = "A contact must be a sip or sips URI";
    for (size_t i = 0; i < m->contact_count; i++) {
        if (m->contacts[i].uri.scheme != SIP_MSG_SIP &&
            m->contacts[i].uri.scheme != SIP_MSG_SIPS)
            return 400;
        sip_contact_id(r->request, r->user, &m->contacts[i], r->ids[i]);
    }
    *ret_why = "CSeq is lower than that of the binding";
    if (registrar_is_out_of_order(r))
        return 500;
    *ret_why = "Replication is behind";
    return record_table_is_congested(r->registrar->table) ? 503 : 0;
}

/* A client is out of reach once its connection or its NAT binding is lost, and notices that
 * only when it registers again. One that uses RFC 5626 watches its flow by itself. */
static void registrar_shorten(const struct sip_incoming *request,
                              const struct sip_msg_contact *contact, uint32_t *lifetime_s)
{
    const struct cluster_settings *settings = request->context->settings;
    const uint64_t max_ms =
        MAX(settings->sip_connection_expires_max_ms, settings->sip_expires_min_ms);

    if (settings->sip_connection_expires_max_ms && request->admitted != SIP_ADMIT_TRUNK &&
        request->message->path.size == 0 &&
        span_is_none(sip_text_param(contact->params, "reg-id")) &&
        (request->source.transport != SIP_HOP_UDP ||
         sip_hop_is_other_address(&request->source, contact->uri.host)))
        *lifetime_s = (uint32_t)MIN((uint64_t)*lifetime_s, max_ms / 1000);
}

static void registrar_register(struct sip_incoming *request, void *state)
{
    struct registration *r = arena_zeroed(&request->arena, sizeof(*r));
    const char *why = NULL;
    r->wait.done = registrar_stored;
    r->registrar = state;
    r->request = request;
    const unsigned status = registrar_judge(r, &why);
    if (status == 404 && sip_home_redirect(request, &request->message->to.uri))
        return;
    if (status) {
        sip_incoming_reply_status(request, status, why);
        return;
    }
    for (size_t i = 0; i < request->message->contact_count; i++) {
        if (!sip_incoming_grant(request, &request->message->contacts[i], &r->lifetimes_s[i]))
            return;
        registrar_shorten(request, &request->message->contacts[i], &r->lifetimes_s[i]);
    }
    sip_registrar_check_user(r->registrar, r->user); /* the reply lists the user's bindings */
    registrar_apply(r);
    record_table_sync(r->registrar->table, &r->wait);
}

void sip_registrar_observe(struct sip_registrar *registrar,
                           const struct sip_registrar_events *events)
{
    sip_bindings_withdraw_all(registrar);
    registrar->observer = events ? *events : (struct sip_registrar_events){.arg = NULL};
}

bool sip_registrar_address(struct sip_registrar *registrar, struct span id,
                           struct sip_client_request *request)
{
    const struct record *record =
        registrar->table ? record_table_find(registrar->table, id) : NULL;
    if (!record)
        return false;
    const struct sip_bindings_value value = sip_bindings_read(record);
    registrar->flow = value.flow;
    request->uri = value.contact;
    request->route = value.path;
    request->flow = &registrar->flow;
    request->is_flow_only = !value.is_from_trunk;
    return true;
}

bool sip_registrar_has_ended(const struct sip_registrar *registrar, struct span id)
{
    const struct record *record =
        registrar->table ? record_table_find(registrar->table, id) : NULL;
    if (!record)
        return true;
    const struct sip_bindings_value value = sip_bindings_read(record);
    return sip_grant_has_ended(registrar->context, value.user, value.stamp, id);
}

void sip_registrar_check_user(struct sip_registrar *registrar, struct span user)
{
    for (const struct sip_bindings_entry *next = sip_bindings_of(registrar, user); next;) {
        struct record *record = next->record;
        next = next->next;
        if (sip_registrar_has_ended(registrar, record->key))
            sip_bindings_remove(registrar, record);
    }
}

static void *registrar_open(struct sip_context *context)
{
    struct sip_registrar *registrar = mem_zeroed(1, sizeof(*registrar));
    registrar->context = context;
    registrar->gauge = metric_gauge(
        "sip_registrations", "Registered SIP contacts in the cluster, as this node sees it.");
    context->registrar = registrar;
    sip_bindings_open(registrar);
    return registrar;
}

/* Removes this node's bindings from peers that are no longer trusted. */
static void registrar_check_peers(struct sip_registrar *registrar)
{
    struct record *record = NULL;
    if (!sip_admission_poll_trust(registrar->context, &registrar->trust_version))
        return;
    for (size_t at = 0; (record = record_table_next(registrar->table, &at));) {
        const struct sip_bindings_value value = sip_bindings_read(record);
        if (value.is_from_trunk && record_table_is_owner(registrar->table, record) &&
            !sip_admission_still_trusts(registrar->context, &value.flow))
            sip_bindings_remove(registrar, record);
    }
}

static void registrar_tick(void *state)
{
    struct sip_registrar *registrar = state;
    registrar_check_peers(registrar);
    metric_set(registrar->gauge, (double)record_table_count(registrar->table));
}

static void registrar_close(void *state)
{
    sip_bindings_close(state);
}

static const struct sip_context_route registrar_routes[] = {
    {SIP_MSG_REGISTER, NULL, NULL, SIP_ADMIT_USER | SIP_ADMIT_TRUNK, registrar_register},
    {.handle = NULL},
};

const struct sip_module sip_registrar_module = {.routes = registrar_routes,
                                                .is_central_only = true,
                                                .open = registrar_open,
                                                .tick = registrar_tick,
                                                .close = registrar_close,
                                                .release = free};
