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
#include "base/util/err.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/core/services_context.h"
#include "replication/replica.h"

enum { PROBE_THREADS = 16, PROBE_TOTAL_MS = 10000, PROBE_CONNECT_MS = 3000 };

struct reach_result {
    bool is_ignored, is_tried, is_reached; /* reached: at one of its addresses at least */
    const char *fix;                       /* in place of the endpoint's */
    char problem[160];
};

struct reach_batch {
    struct check_report *report;
    struct reach_result *results;
    struct cluster_settings settings;
    uint64_t deadline_ms;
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
    return check_reach_is_listed("example test invalid local", host);
}

/* Why nothing more may be tried, or NULL. */
static const char *reach_obstacle(const struct reach_batch *b)
{
    if (atomic_cell_get(&b->report->services->check_cancel))
        return "the node is stopping";
    return monoclock_ms() >= b->deadline_ms ? "the time ran out" : egress_refusal(EGRESS_ACT);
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
        const int rc = e->transport == CHECK_REPORT_TLS
                           ? reach_tls(address, e->port, e->host, PROBE_CONNECT_MS)
                           : (e->transport == CHECK_REPORT_STUN ? reach_stun : reach_tcp)(
                                 address, e->port, PROBE_CONNECT_MS);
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
        }
    }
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
    } else if (!servers[0] && check_reach_is_reserved(e->host)) {
        obstacle = "its domain is reserved";
        r->fix = CHECK_REACH_RESERVED_FIX;
    } else {
        const int rc = dns_lookup_host(servers, e->host, &found);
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

void check_reach_run(struct check_report *report)
{
    struct reach_batch b = {.report = report, .deadline_ms = monoclock_ms() + PROBE_TOTAL_MS};
    struct reach_share shares[PROBE_THREADS];
    const size_t count = MIN(COUNT_OF(shares), report->endpoint_count);

    if (report->endpoint_count == 0)
        return;
    cluster_settings_get(&b.settings, replica_view(report->services->replica));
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
        if (!r->is_ignored)
            check_report_add(report, e->id,
                             !r->problem[0]                      ? CHECK_REPORT_PASS
                             : reach_group_is_down(&b, e->group) ? CHECK_REPORT_FAIL
                                                                 : CHECK_REPORT_WARN,
                             r->fix ? r->fix : e->fix, "%s: %s port %u %s", e->use, e->host,
                             e->port, r->problem[0] ? r->problem : "answers");
    }
}
