/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/iq/iq_upload.h"

#include <assert.h>
#include <openssl/crypto.h>
#include <stdio.h>

#include "base/sys/entropy.h"
#include "base/sys/log.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/cursor.h"
#include "base/util/err.h"
#include "base/util/hex.h"
#include "base/util/mem.h"
#include "base/util/utc_time.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/transfer/file_store.h"
#include "node/im/core/im_commit.h"
#include "node/im/message/wall_audit.h"
#include "node/xmpp/core/upload_config.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "proto/auth/upload_slot.h"
#include "proto/http/url_place.h"
#include "proto/xmpp/core/stanza_error.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/entity_query.h"
#include "proto/xmpp/ext/upload_stanza.h"
#include "replication/apply/refusal.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/read/read_identity.h"
#include "replication/read/read_upload.h"
#include "replication/read/read_wall_room.h"
#include "replication/read/routing.h"

bool iq_upload_is_for(const struct upload_config *place, struct span domain)
{
    const struct span host = SPAN(UPLOAD_CONFIG_HOST);
    return place && span_has_prefix(domain, host) &&
           span_is(span_from(domain, host.size), place->domain);
}

static const struct upload_config *upload_place(const struct xmpp_iq *iq)
{
    return iq->xmpp ? iq->xmpp->uploads : iq->uploads;
}

/* The maximum file size in bytes; 0: uploads are disabled. */
static uint64_t upload_max(const struct cluster_settings *settings)
{
    const struct cluster_settings_scanner *scanner = &settings->scanner;
    const uint64_t size_max = MIN(settings->upload_max, settings->upload_day_max);
    const bool is_limited =
        scanner->url[0] && scanner->size_max && scanner->unreadable == CLUSTER_SETTINGS_REFUSE;

    return is_limited ? MIN(size_max, scanner->size_max) : size_max;
}

static void upload_settings(const struct xmpp_iq *iq, struct cluster_settings *ret_settings)
{
    cluster_settings_get(ret_settings, xmpp_iq_view(iq));
}

void iq_upload_list(const struct xmpp_iq *iq, struct xml_node *items)
{
    struct cluster_settings settings;
    char address[sizeof(UPLOAD_CONFIG_HOST) + 1024];
    if (!upload_place(iq))
        return;
    upload_settings(iq, &settings);
    if (upload_max(&settings) == 0)
        return;
    (void)snprintf(address, sizeof(address), UPLOAD_CONFIG_HOST "%s", upload_place(iq)->domain);
    disco_add_item(iq->arena, items, arena_copy(iq->arena, span_text(address)),
                   SPAN("File upload"));
}

/* ---- Slots ------------------------------------------------------------------------------ */

void iq_upload_base(const struct upload_config *place, const struct cluster_settings *settings,
                    struct strbuf *out)
{
    struct span url = span_text(settings->upload_url);
    while (url.size && url.ptr[url.size - 1] == '/')
        url.size--;
    strbuf_add(out, url);
    if (url.size || url_place_origin(span_text(settings->public_url), out) == NULL)
        return;
    if (settings->has_node_links && place->host[0])
        strbuf_printf(out, strchr(place->host, ':') ? "https://[%s]:%u" : "https://%s:%u",
                      place->host, (unsigned)place->web_port);
    else
        strbuf_printf(out, "https://" UPLOAD_CONFIG_HOST "%s:%u", place->domain,
                      (unsigned)place->web_port);
}

static int upload_key(const struct xmpp_iq *iq, uint8_t ret_key[UPLOAD_SLOT_KEY_SIZE])
{
    READ_OWNED Store__TicketKeyRow *row = NULL;
    const int rc = read_ticket_key(xmpp_iq_view(iq), &row);
    if (rc < 1)
        return ERR_NOT_FOUND;
    upload_slot_key(span_of(row->secret.data, row->secret.len), ret_key);
    OPENSSL_cleanse(row->secret.data, row->secret.len);
    OPENSSL_cleanse(row->former.data, row->former.len);
    return 0;
}

static struct xml_node *upload_retry_tomorrow(struct arena *arena, const Store__Result *result)
{
    return upload_stanza_retry(arena,
                               (result->stamp_us / UTC_TIME_DAY_US + 1) * UTC_TIME_DAY_US);
}

/* Ticket format: the 4-byte size of the PUT URL; that URL, whose prefix is the GET URL; the
 * ticket of xmpp_iq.h. */
static void upload_granted(struct session *s, struct span ticket, int rc,
                           const Store__Result *result)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct cursor c = cursor_of(ticket.ptr, ticket.size);
    const uint32_t size = cursor_u32be(&c);
    const uint8_t *url = cursor_take(&c, size);
    assert(url); /* this module built the ticket */
    const struct span put = span_of(url, size);
    const struct span get = span_first(put, span_index(put, '?'));
    const struct span rest = span_of(c.pos, cursor_left(&c));
    if (rc == 0 && refusal_of(result) == REFUSAL_OVER_QUOTA)
        xmpp_iq_refuse_with(s, rest, upload_retry_tomorrow(&arena, result));
    else
        xmpp_iq_answer(s, rest, rc, result, upload_stanza_slot(&arena, put, get));
}

struct upload_remote {
    struct im_worker *worker;
    struct strbuf put, ticket;
};

static void upload_granted_remote(int rc, const Store__Result *result, void *arg)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct upload_remote *r = arg;
    const struct span put = strbuf_span(&r->put), ticket = strbuf_span(&r->ticket);
    const struct span get = span_first(put, span_index(put, '?'));

    if (rc == 0 && refusal_of(result) == REFUSAL_OVER_QUOTA)
        xmpp_iq_settle_remote(r->worker, ticket, upload_retry_tomorrow(&arena, result));
    else
        xmpp_iq_answer_remote(r->worker, ticket,
                              xmpp_iq_is_done(rc, result) ? upload_stanza_slot(&arena, put, get)
                                                          : NULL);
    strbuf_done(&r->put);
    strbuf_done(&r->ticket);
    free(r);
}

/* All addresses of a component share one quota. */
static void upload_grant_remote(const struct xmpp_iq *iq, const struct session_upload *upload,
                                struct span put)
{
    Store__UploadGrant grant = STORE__UPLOAD_GRANT__INIT;

    struct upload_remote *r = mem_zeroed(1, sizeof(*r));
    r->worker = iq->worker;
    strbuf_add(&r->put, put);
    xmpp_iq_ticket(iq, &r->ticket);
    grant.user = arena_text(iq->arena, routing_domain(iq->requester));
    grant.size = upload->size;
    grant.day_max = upload->day_max;
    im_commit(iq->worker, STORE_COMMAND(UPLOAD_GRANT, upload_grant, &grant),
              upload_granted_remote, r);
}

static void upload_grant(const struct xmpp_iq *iq, const struct upload_stanza *request,
                         const struct cluster_settings *settings)
{
    uint8_t random[UPLOAD_SLOT_ID_SIZE / 2], key[UPLOAD_SLOT_KEY_SIZE];
    char id[UPLOAD_SLOT_ID_SIZE];
    CLEANUP(strbuf_done) struct strbuf put = {0}, ticket = {0};
    if (!file_store_has_space(upload_place(iq)->data_dir, request->size) ||
        upload_key(iq, key) < 0) {
        xmpp_iq_fail(iq, STANZA_ERROR_RESOURCE_CONSTRAINT);
        return;
    }
    entropy_fill(random, sizeof(random));
    const struct upload_slot slot = {.id = hex_write(span_of(random, sizeof(random)), id),
                                     .until_s =
                                         monoclock_wall_us() / 1000000 + IQ_UPLOAD_SLOT_S,
                                     .size = request->size,
                                     .type = request->type};
    iq_upload_base(upload_place(iq), settings, &put);
    upload_slot_path(slot.id, request->name, &put);
    strbuf_add_byte(&put, '?');
    upload_slot_query(&slot, key, &put);
    OPENSSL_cleanse(key, sizeof(key));
    strbuf_add_u32be(&ticket, (uint32_t)put.size);
    strbuf_add(&ticket, strbuf_span(&put));
    xmpp_iq_ticket(iq, &ticket);
    const struct session_upload upload = {.id = slot.id,
                                          .name = request->name,
                                          .type = request->type,
                                          .size = request->size,
                                          .day_max = settings->upload_day_max,
                                          .keep_days = (uint32_t)settings->upload_keep_days};
    log_info("upload: slot requested", LOG_SPAN("user", iq->requester),
             LOG_SPAN("file", span_first(slot.id, UPLOAD_CONFIG_LOGGED_ID)),
             LOG_U64("size", request->size));
    if (!iq->xmpp)
        upload_grant_remote(iq, &upload, strbuf_span(&put));
    else
        session_grant_upload(iq->xmpp->session, iq->n, &upload, strbuf_span(&ticket),
                             upload_granted);
}

static void upload_refuse_extension(const struct xmpp_iq *iq, struct span extension)
{
    log_info("upload: file refused", LOG_SPAN("user", iq->requester),
             LOG_SPAN("extension", extension));
    xmpp_iq_fail_with(iq,
                      stanza_error_node(iq->arena, STANZA_ERROR_NOT_ACCEPTABLE,
                                        arena_printf(iq->arena, UPLOAD_CONFIG_EXTENSION_TEXT,
                                                     SPAN_ARG(extension))));
}

static void upload_ask(const struct xmpp_iq *iq, const struct xml_node *payload)
{
    struct cluster_settings settings;
    struct upload_stanza request;
    upload_settings(iq, &settings);
    const uint64_t size_max = upload_max(&settings);
    const struct span refused = upload_slot_extension(xml_node_attr(payload, "filename"),
                                                      span_text(settings.refused_extensions));
    if (size_max == 0)
        xmpp_iq_fail(iq, STANZA_ERROR_NOT_ALLOWED);
    else if (iq->stanza->type != STANZA_GET || upload_stanza_parse(payload, &request) < 0)
        xmpp_iq_fail(iq, STANZA_ERROR_BAD_REQUEST);
    else if (request.size > size_max)
        xmpp_iq_fail_with(iq, upload_stanza_too_large(iq->arena, size_max));
    else if (refused.size)
        upload_refuse_extension(iq, refused);
    else
        upload_grant(iq, &request, &settings);
}

/* The download asks again, and for a peer's file that peer does. A guest does not learn here
 * whether the file exists. */
static bool upload_is_walled(const struct xmpp_iq *iq, struct span id)
{
    READ_OWNED Store__UploadRow *row = NULL;

    (void)read_upload(xmpp_iq_view(iq), id, &row);
    if (iq->xmpp->is_guest ||
        !read_wall_room_withholds_file(xmpp_iq_view(iq), row, iq->requester))
        return false;
    wall_audit_add(iq->worker, iq->requester,
                   span_text(read_upload_uploader(xmpp_iq_view(iq), row, iq->arena)), "file");
    return true;
}

static void upload_issue_ticket(const struct xmpp_iq *iq, const struct xml_node *payload)
{
    CLEANUP(strbuf_done) struct strbuf query = {0};
    const struct span id = xml_node_attr(payload, "id");
    uint8_t key[UPLOAD_SLOT_KEY_SIZE];
    char *account = NULL;

    if (iq->stanza->type != STANZA_GET || !file_store_is_id(id)) {
        xmpp_iq_fail(iq, STANZA_ERROR_BAD_REQUEST);
    } else if (!iq->xmpp ||
               read_identity(xmpp_iq_view(iq), iq->requester, iq->arena, &account) != 1) {
        xmpp_iq_fail(iq, STANZA_ERROR_FORBIDDEN);
    } else if (upload_is_walled(iq, id)) {
        xmpp_iq_fail_with(
            iq, stanza_error_node(iq->arena, STANZA_ERROR_POLICY_VIOLATION, READ_WALL_TEXT));
    } else if (upload_key(iq, key) < 0) {
        xmpp_iq_fail(iq, STANZA_ERROR_RESOURCE_CONSTRAINT);
    } else {
        struct xml_node *ticket = xml_node_new(iq->arena, "ticket", UPLOAD_STANZA_TICKET_NS);
        upload_slot_ticket(id, iq->requester, account,
                           monoclock_wall_us() / 1000000 + IQ_UPLOAD_TICKET_S, key, &query);
        OPENSSL_cleanse(key, sizeof(key));
        xml_node_set_copy(iq->arena, ticket, "query", strbuf_span(&query));
        xmpp_iq_result(iq, ticket);
    }
}

/* ---- Discovery --------------------------------------------------------------------------- */

static void upload_disco(const struct xmpp_iq *iq, const struct xml_node *payload)
{
    struct cluster_settings settings;
    struct span node = SPAN_NONE;
    if (disco_parse(payload, &node) == DISCO_ITEMS) {
        xmpp_iq_result(iq, disco_items(iq->arena, node));
        return;
    }
    if (!span_is_none(node)) {
        xmpp_iq_fail(iq, STANZA_ERROR_ITEM_NOT_FOUND);
        return;
    }
    upload_settings(iq, &settings);
    struct xml_node *info = disco_info(iq->arena, &upload_stanza_service, node);
    xml_node_add(info, upload_stanza_form(iq->arena, upload_max(&settings)));
    xmpp_iq_result(iq, info);
}

void iq_upload_handle(struct xmpp_iq *iq)
{
    const struct xml_node *payload = stanza_payload(iq->stanza);
    struct span node;
    if (!payload)
        xmpp_iq_fail(iq, STANZA_ERROR_BAD_REQUEST);
    else if (xml_node_is(payload, "request", XMPP_NS_UPLOAD))
        upload_ask(iq, payload);
    else if (xml_node_is(payload, "ticket", UPLOAD_STANZA_TICKET_NS))
        upload_issue_ticket(iq, payload);
    else if (iq->stanza->type == STANZA_GET && disco_parse(payload, &node) != DISCO_NONE)
        upload_disco(iq, payload);
    else if (entity_query_parse(payload, iq->stanza->type == STANZA_SET) == ENTITY_QUERY_PING)
        xmpp_iq_result(iq, NULL);
    else
        xmpp_iq_fail(iq, STANZA_ERROR_SERVICE_UNAVAILABLE);
}
