/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/check_reach.h"

#include <stdio.h>
#include <strings.h>
#include <uv.h>

#include "base/event/lone_job.h"
#include "base/net/dns_lookup.h"
#include "base/net/egress.h"
#include "base/net/reach.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/config/public_url.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/edge/edge_policy.h"
#include "cluster/services/http/http_probe.h"
#include "replication/replica.h"

enum { PROBE_THREADS = 16, PROBE_TOTAL_MS = 10000, PROBE_CONNECT_MS = 3000 };

struct reach_result {
    bool is_ignored, is_tried, is_reached; /* reached: at one of its addresses at least */
    bool is_resolved;
    const char *fix; /* in place of the endpoint's */
    char problem[160];
};

struct reach_batch {
    struct check_report *report;
    struct reach_result *results;
    struct cluster_settings settings;
    uint64_t deadline_ms;
    const char *public_url, *identity;
};

/* One thread's endpoints: the first, and every PROBE_THREADS-th after it. */
struct reach_share {
    const struct reach_batch *batch;
    size_t first;
    struct lone_job *job;
};

bool check_reach_is_listed(const char *list, const char *host)
{
    const size_t size = strlen(host);
    for (list += strspn(list, " "); *list; list += strspn(list, " ")) {
        const size_t n = strcspn(list, " ");
        if (n <= size && strncasecmp(host + size - n, list, n) == 0 &&
            (n == size || host[size - n - 1] == '.'))
            return true;
        list += n;
    }
    return false;
}

bool check_reach_is_reserved(const char *host)
{
    return check_reach_is_listed("example test invalid", host);
}

/* Whether the host is in the domain of this node's own name, which the system resolves. */
static bool reach_is_neighbour(const struct reach_batch *b, const char *host)
{
    const char *dot = strchr(b->report->services->node->host, '.');
    return dot && check_reach_is_listed(dot + 1, host);
}

/* Why nothing more may be tried, or NULL. */
static const char *reach_obstacle(const struct reach_batch *b)
{
    if (atomic_cell_get(&b->report->services->check_cancel))
        return "the node is stopping";
    return monoclock_ms() >= b->deadline_ms ? "the time ran out" : egress_refusal(EGRESS_ACT);
}

static void reach_public_url(const struct reach_batch *b, const char *address,
                             struct reach_result *r)
{
    CLEANUP(strbuf_done) struct strbuf url = {0};
    strbuf_printf(&url, "%s" EDGE_POLICY_HEALTH_PATH "?" PUBLIC_URL_IDENTITY_QUERY,
                  b->public_url);
    const struct http_probe got = http_probe_get(url.data, address, PROBE_CONNECT_MS);
    const struct span line = span_of(got.body, strcspn(got.body, "\n"));

    if (got.status == 200 && span_is(line, b->identity))
        return;
    r->fix = "enable listeners.public_web, and have DNS and the load balancer lead every path "
             "there, with the Host header unchanged";
    if (got.status == 0)
        (void)snprintf(r->problem, sizeof(r->problem), "gives no HTTP response at %s: %s",
                       address, got.error);
    else
        (void)snprintf(r->problem, sizeof(r->problem), "answers at %s with status %d%s",
                       address, got.status,
                       got.status == 200 ? ", but is not this cluster" : "");
}

static int reach_attempt(const struct check_report_endpoint *e, const char *address)
{
    return e->transport == CHECK_REPORT_PUBLIC_URL
               ? reach_tls(address, e->port, e->host, PROBE_CONNECT_MS)
               : (e->transport == CHECK_REPORT_STUN ? reach_stun : reach_tcp)(address, e->port,
                                                                              PROBE_CONNECT_MS);
}

static void reach_addresses(const struct reach_batch *b, const struct check_report_endpoint *e,
                            const struct dns_lookup_addresses *found, struct reach_result *r)
{
    for (size_t i = 0; i < found->count; i++) {
        const char *obstacle = reach_obstacle(b), *address = found->texts[i];
        if (obstacle) {
            (void)snprintf(r->problem, sizeof(r->problem), "was not tried at %s: %s", address,
                           obstacle);
            r->is_tried = false;
            return;
        }
        const int rc = reach_attempt(e, address);
        const bool is_name = strcmp(address, e->host) != 0;
        r->is_tried = true;
        r->is_reached |= rc == 0;
        if (rc == ERR_DENIED || rc == ERR_INVALID) {
            (void)snprintf(r->problem, sizeof(r->problem),
                           "presents a certificate at %s that %s", address,
                           rc == ERR_DENIED ? "does not cover the name" : "has expired");
            r->fix = "give the server that ends TLS a valid certificate with the name in its "
                     "subjectAltName";
        } else if (rc < 0) {
            (void)snprintf(r->problem, sizeof(r->problem), "does not answer%s%s: %s",
                           is_name ? " at " : "", is_name ? address : "",
                           rc == ERR_TLS ? "the TLS handshake failed" : uv_strerror(rc));
        } else if (e->transport == CHECK_REPORT_PUBLIC_URL) {
            reach_public_url(b, address, r);
        }
    }
    if (r->is_reached && strcmp(e->host, "localhost") == 0)
        r->problem[0] = '\0'; /* it has the address ::1 even where IPv6 is off */
}

static void reach_one(const struct reach_batch *b, const struct check_report_endpoint *e,
                      struct reach_result *r)
{
    const char *servers = b->settings.dns_servers, *obstacle = reach_obstacle(b);
    struct dns_lookup_addresses found;

    r->is_ignored = check_reach_is_listed(b->settings.check_ignored_hosts, e->host);
    if (r->is_ignored)
        return;
    if (obstacle) {
        r->fix = egress_refusal(EGRESS_ACT) ? "presencectl cluster restore-status"
                                            : "correct the other findings, and check again";
    } else if (!servers[0] && check_reach_is_reserved(e->host) &&
               !reach_is_neighbour(b, e->host)) {
        obstacle = "its domain is reserved";
        r->fix = CHECK_REACH_RESERVED_FIX;
    } else {
        const int rc = dns_lookup_host(servers, e->host, &found);
        r->is_resolved = rc >= 0;
        r->is_tried = rc == ERR_NOT_FOUND;
        if (r->is_tried) {
            (void)snprintf(r->problem, sizeof(r->problem), "has no address in DNS");
        } else if (rc < 0) {
            obstacle = rc == ERR_INVALID ? "its name or dns.servers is malformed"
                                         : "no DNS server answers";
            r->fix = "check the name, the system's resolver and the setting dns.servers";
        } else if (e->transport == CHECK_REPORT_UDP) {
            obstacle = "it uses only UDP";
            r->fix = "test it with a client, and add it to the setting check.ignored_hosts";
        } else {
            reach_addresses(b, e, &found, r);
        }
    }
    if (obstacle)
        (void)snprintf(r->problem, sizeof(r->problem), "was not tried: %s", obstacle);
}

static void reach_work(void *arg)
{
    const struct reach_share *share = arg;
    const struct reach_batch *b = share->batch;
    for (size_t i = share->first; i < b->report->endpoint_count; i += PROBE_THREADS)
        reach_one(b, &b->report->endpoints[i], &b->results[i]);
}

static bool reach_group_is_down(const struct reach_batch *b, unsigned group)
{
    for (size_t i = 0; group && i < b->report->endpoint_count; i++)
        if (b->report->endpoints[i].group == group &&
            (b->results[i].is_reached || !b->results[i].is_tried))
            return false;
    return group != 0;
}

/* A name that was not resolved is reported for its first port only. */
static bool reach_is_repeated(const struct reach_batch *b, size_t at)
{
    const struct check_report_endpoint *all = b->report->endpoints;
    for (size_t i = 0; !b->results[at].is_resolved && i < at; i++)
        if (!b->results[i].is_resolved && all[i].group == all[at].group &&
            strcmp(all[i].id, all[at].id) == 0 && strcmp(all[i].host, all[at].host) == 0)
            return true;
    return false;
}

void check_reach_run(struct check_report *report)
{
    struct reach_batch b = {.report = report, .deadline_ms = monoclock_ms() + PROBE_TOTAL_MS};
    struct reach_share shares[PROBE_THREADS];
    const size_t count = MIN(COUNT_OF(shares), report->endpoint_count);

    if (report->endpoint_count == 0)
        return;
    const struct statedb_view *view = replica_view(report->services->replica);
    cluster_settings_get(&b.settings, view);
    b.public_url = public_url_clean(b.settings.public_url, &report->arena);
    b.identity = public_url_identity(view, &report->arena);
    b.results = arena_zeroed(&report->arena, report->endpoint_count * sizeof(*b.results));
    for (size_t i = 0; i < count; i++) {
        shares[i] = (struct reach_share){.batch = &b, .first = i};
        shares[i].job = lone_job_start(reach_work, &shares[i]);
    }
    for (size_t i = 0; i < count; i++)
        if (shares[i].job)
            lone_job_join(shares[i].job);
        else
            reach_work(&shares[i]);

    for (size_t i = 0; i < report->endpoint_count; i++) {
        const struct check_report_endpoint *e = &report->endpoints[i];
        const struct reach_result *r = &b.results[i];
        if (!r->is_ignored && !reach_is_repeated(&b, i))
            check_report_add(report, e->id,
                             !r->problem[0]                      ? CHECK_REPORT_PASS
                             : reach_group_is_down(&b, e->group) ? CHECK_REPORT_FAIL
                                                                 : CHECK_REPORT_WARN,
                             r->fix ? r->fix : e->fix, "%s: %s port %u %s", e->use, e->host,
                             e->port, r->problem[0] ? r->problem : "answers");
    }
}
