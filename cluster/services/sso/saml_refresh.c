/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/sso/saml_refresh.h"

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "base/util/utf8.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/core/services_watch.h"
#include "cluster/services/http/http_client.h"
#include "cluster/services/object/object_batch.h"
#include "cluster/services/object/outbound_proxy.h"
#include "cluster/services/sso/sso_site.h"
#include "proto/auth/sso/saml_metadata.h"
#include "replication/replica.h"

enum {
    SAML_REFRESH_POLL_MS = 1000,
    SAML_REFRESH_PAUSE_MS = 60000, /* after a failure, and between requested fetches */
    SAML_REFRESH_TIMEOUT_MS = 10000,
    SAML_REFRESH_SIZE_MAX = 1 << 20,
};

/* One fetch is under way at a time. */
struct saml_refresh {
    struct services_context *services;
    struct http_client *client;
    struct wheel_timer timer;
    struct hashmap schedules; /* by the provider's uuid */
    uint64_t requests_seen, next_request_ms;
    bool is_leader, is_requested;
    struct arena arena;                /* of the fetch */
    Admin__IdentityProvider *provider; /* being fetched; NULL: none */
    struct saml_refresh_schedule *schedule;
};

struct saml_refresh_schedule {
    uint64_t version; /* of the provider at the last fetch */
    uint64_t due_ms;
    bool is_requested;
};

static struct atomic_cell saml_refresh_requests;

void saml_refresh_request(void)
{
    (void)atomic_cell_raise(&saml_refresh_requests, 1);
}

static void saml_refresh_finish(int rc, const Store__Result *result, void *arg)
{
    struct saml_refresh *r = arg;
    (void)result;
    if (rc < 0)
        r->schedule->due_ms = monoclock_ms() + SAML_REFRESH_PAUSE_MS;
    r->provider = NULL;
}

/* Returns NULL, or why the response cannot be used. */
static const char *saml_refresh_read(struct saml_refresh *r,
                                     const struct http_client_response *response,
                                     struct saml_metadata *ret_metadata)
{
    CLEANUP(strbuf_done) struct strbuf status = {0};
    if (response->outcome != HTTP_CLIENT_ANSWERED)
        return response->error;
    strbuf_printf(&status, "the server answers HTTP %d", response->status);
    if (response->status != 200)
        return arena_text(&r->arena, strbuf_span(&status));
    const char *error = saml_metadata_parse(response->body, &r->arena, ret_metadata);
    if (error)
        return error;
    if (r->provider->metadata[0] &&
        strcmp(r->provider->entity_id, ret_metadata->entity_id) != 0)
        return "it has another entityID";
    if (ret_metadata->valid_until_s &&
        ret_metadata->valid_until_s <= (int64_t)(wallclock_us() / 1000000))
        return "its validUntil has passed";
    return NULL;
}

static void saml_refresh_stage(struct saml_refresh *r, const struct saml_metadata *metadata,
                               struct object_batch *batch)
{
    Admin__IdentityProvider *p = r->provider;
    const char *document = saml_metadata_write_provider(metadata, &r->arena);
    Admin__SsoTest *test = NULL;
    struct saml_metadata stored;

    if (!saml_metadata_parse(span_text(p->metadata), &r->arena, &stored) &&
        strcmp(saml_metadata_write_provider(&stored, &r->arena), document) == 0)
        return;
    log_info("sso: the provider's metadata has changed", LOG_STR("provider", p->name));
    p->metadata = arena_text(&r->arena, span_text(document));
    p->entity_id = arena_text(&r->arena, span_text(metadata->entity_id));
    (void)object_batch_put(batch, &kinds_sso_provider, p, OBJECT_BATCH_REPLACE);
    /* A key rollover does not outdate the test login. */
    if (OBJECT_READ(replica_view(r->services->replica), kinds_sso_test, span_text(p->uuid),
                    &r->arena, &test) == 1 &&
        sso_site_is_test_current(test, p)) {
        test->provider_version = 0;
        object_batch_put(batch, &kinds_sso_test, test, OBJECT_BATCH_REPLACE)->is_required =
            false;
    }
}

/* "" if the last fetch has succeeded. */
static const char *saml_refresh_error(const struct statedb_view *view,
                                      const Admin__IdentityProvider *p, struct arena *arena)
{
    const Admin__SamlRefresh *failure = NULL;
    return OBJECT_READ(view, kinds_sso_refresh, span_text(p->uuid), arena, &failure) == 1
               ? failure->error
               : "";
}

static void saml_refresh_fetched(const struct http_client_response *response, void *arg)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    struct saml_refresh *r = arg;
    Admin__SamlRefresh failure = ADMIN__SAML_REFRESH__INIT;
    struct saml_metadata metadata = {0};

    if (response->outcome == HTTP_CLIENT_CANCELLED)
        return;
    const char *error = saml_refresh_read(r, response, &metadata);
    const char *former =
        saml_refresh_error(replica_view(r->services->replica), r->provider, &r->arena);
    failure.name = r->provider->uuid;
    if (error) {
        failure.error = arena_text(&r->arena, span_text(error));
        utf8_repair(failure.error);
    } else {
        const int64_t now_s = (int64_t)(wallclock_us() / 1000000);
        r->schedule->due_ms =
            monoclock_ms() + saml_metadata_refresh_s(&metadata, now_s) * 1000ULL;
        saml_refresh_stage(r, &metadata, &batch);
    }
    if (error && strcmp(former, failure.error) != 0) {
        log_warn("sso: cannot refresh the provider's metadata",
                 LOG_STR("provider", r->provider->name), LOG_STR("why", error));
        (void)object_batch_put(&batch, &kinds_sso_refresh, &failure, OBJECT_BATCH_PUT);
    } else if (!error && former[0]) {
        (void)object_batch_delete(&batch, &kinds_sso_refresh, span_text(failure.name));
    }
    if (batch.count > 0)
        services_propose_for(r->services, object_batch_command(&batch), saml_refresh_finish, r);
    else
        saml_refresh_finish(0, NULL, r);
}

static void saml_refresh_consider(struct saml_refresh *r, Admin__IdentityProvider *p)
{
    struct saml_refresh_schedule *s = hashmap_find(&r->schedules, span_text(p->uuid));
    if (!s) {
        s = mem_zeroed(1, sizeof(*s));
        (void)hashmap_set(&r->schedules, span_text(p->uuid), s);
    }
    s->is_requested |= r->is_requested;
    const bool is_due =
        r->is_leader && (s->version != p->version || monoclock_ms() >= s->due_ms);
    if (r->provider || !(is_due || s->is_requested))
        return;
    *s = (struct saml_refresh_schedule){.version = p->version,
                                        .due_ms = monoclock_ms() + SAML_REFRESH_PAUSE_MS};
    r->provider = p;
    r->schedule = s;
    const struct http_client_request request = {
        .url = p->metadata_url,
        .ca = span_text(p->ca_certificate),
        .proxy = outbound_proxy_read(replica_view(r->services->replica), &r->arena),
        .is_lookup = true,
        .timeout_ms = SAML_REFRESH_TIMEOUT_MS,
        .response_max = SAML_REFRESH_SIZE_MAX};
    http_client_send(r->client, &request, saml_refresh_fetched, r);
}

static void saml_refresh_poll(struct wheel_timer *timer, void *arg)
{
    struct saml_refresh *r = arg;
    const struct statedb_view *view = replica_view(r->services->replica);
    const uint64_t requests = atomic_cell_get(&saml_refresh_requests);
    Admin__IdentityProvider **providers = NULL;
    struct replica_status status;
    size_t count = 0;

    loop_timer_after(r->services->loop, timer, SAML_REFRESH_POLL_MS);
    if (r->provider)
        return;
    arena_wipe(&r->arena);
    replica_status(r->services->replica, &status);
    r->is_leader = status.is_leader;
    r->is_requested = requests != r->requests_seen && monoclock_ms() >= r->next_request_ms;
    if (r->is_requested) {
        r->requests_seen = requests;
        r->next_request_ms = monoclock_ms() + SAML_REFRESH_PAUSE_MS;
    }
    if (object_store_version(view, &kinds_sso_provider) != 0)
        (void)OBJECT_ALL(view, kinds_sso_provider, &r->arena, &providers, &count);
    bool has_url = false;
    for (size_t i = 0; i < count; i++) {
        has_url |= providers[i]->metadata_url[0] != '\0';
        if (providers[i]->metadata_url[0])
            saml_refresh_consider(r, providers[i]);
    }
    if (!has_url)
        services_watch_await(r->services, timer, CONFIG_WATCH_FOREVER);
}

/* ---- The module ------------------------------------------------------------------------- */

static void saml_refresh_check_provider(struct check_report *c,
                                        const Admin__IdentityProvider *p)
{
    CLEANUP(arena_done) struct arena arena = {0};

    if (!p->metadata_url[0])
        return;
    const char *error = saml_refresh_error(replica_view(c->services->replica), p, &arena);
    if (!error[0] && p->metadata[0])
        check_report_add(c, "sso.metadata", CHECK_REPORT_PASS, NULL,
                         "no refresh of the metadata of %s has failed", p->name);
    else
        check_report_add(c, "sso.metadata", CHECK_REPORT_WARN,
                         "check metadata_url and ca_certificate in presencectl idp show, or "
                         "import the metadata: presencectl idp update NAME --metadata FILE",
                         "%s %s: %s: %s", p->name,
                         p->metadata[0] ? "keeps its old metadata" : "has no metadata",
                         p->metadata_url, error[0] ? error : "not fetched yet");
}

static void saml_refresh_check(struct check_report *c)
{
    OBJECT_EACH (kinds_sso_provider, p, replica_view(c->services->replica), NULL)
        saml_refresh_check_provider(c, p);
}

static void *saml_refresh_open(struct services_context *services)
{
    struct saml_refresh *r = mem_zeroed(1, sizeof(*r));
    *r = (struct saml_refresh){.services = services,
                               .client = http_client_new(services->loop),
                               .timer = {.expired = saml_refresh_poll, .arg = r}};
    loop_timer_after(services->loop, &r->timer, SAML_REFRESH_POLL_MS);
    return r;
}

static void saml_refresh_close(void *state)
{
    struct saml_refresh *r = state;
    wheel_cancel(loop_wheel(r->services->loop), &r->timer);
    http_client_free(STEAL(r->client));
}

static void saml_refresh_free(void *state)
{
    struct saml_refresh *r = state;
    void *schedule = NULL;
    for (size_t at = 0; hashmap_next(&r->schedules, &at, NULL, &schedule);)
        free(schedule);
    hashmap_done(&r->schedules);
    arena_wipe(&r->arena);
    free(r);
}

static const struct check_report_family saml_refresh_checks[] = {
    {.name = "sso", .run = saml_refresh_check}};

const struct services_module saml_refresh_module = {
    SERVICES_CHECKS(saml_refresh_checks), .open = saml_refresh_open,
    .close = saml_refresh_close, .free = saml_refresh_free};
