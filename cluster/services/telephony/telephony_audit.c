/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/telephony/telephony_audit.h"

#include <stdio.h>
#include <strings.h>

#include "base/net/cidr.h"
#include "base/net/uds_srv_check.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/mem.h"
#include "base/util/utf8.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_home.h"
#include "cluster/services/directory/topology.h"
#include "cluster/services/peering/peer_home.h"
#include "cluster/services/telephony/telephony_check.h"
#include "cluster/services/telephony/telephony_remote.h"
#include "cluster/services/telephony/telephony_sync.h"
#include "proto/rpc/object/object_value.h"
#include "replication/replica.h"

enum {
    AUDIT_PAGE_SIZE = 10000,
    AUDIT_FIRST_MS = 5000,  /* for the first answer */
    AUDIT_TOTAL_MS = 45000, /* below presencectl's default timeout */
};

struct audit {
    struct check_report *check;
    struct arena arena;
    Admin__TelephonyCluster *cluster;
    uint64_t deadline_ms;
    bool has_default_profile, lacks_service;
    size_t listed_count, home_count;
    size_t here_count, peer_count; /* its home users with IM here, and at a peer */
    struct telephony_check_tally enabled_there, missing_here, not_enabled_here, other_uri,
        no_profile, peer_lacks;
};

static const struct statedb_view *audit_view(const struct audit *a)
{
    return replica_view(a->check->services->replica);
}

static void audit_end(struct audit *a)
{
    struct check_report *check = a->check;
    if (a->lacks_service && (a->peer_count == 0 || a->here_count > 0))
        check_report_add(
            check, "telephony.service", CHECK_REPORT_WARN,
            "on the telephony cluster: presencectl ucservice add NAME --host NODE, "
            "and name it in a service profile",
            "%s: no UC service points to a node of this central cluster", a->cluster->name);
    arena_wipe(&a->arena);
    free(a);
    check_report_release(check);
}

static void audit_give_up(struct audit *a, const char *reason)
{
    check_report_add(a->check, "telephony.users", CHECK_REPORT_WARN,
                     "run presencectl check on the telephony cluster",
                     "%s: its users were not compared: %s", a->cluster->name, reason);
    audit_end(a);
}

static void audit_ask(struct audit *a, const char *operation, const char *arguments,
                      telephony_remote_fn done)
{
    struct http_client *client = telephony_sync_client(a->check->services);
    const uint64_t now_ms = monoclock_ms();
    if (!client || now_ms >= a->deadline_ms)
        audit_give_up(a, "the time ran out");
    else
        telephony_remote_ask(client, a->cluster, operation, arguments,
                             (uint32_t)(a->deadline_ms - now_ms), done, a);
}

static bool audit_flag(const struct xml_node *record, const char *tag)
{
    return object_value_boolean(span_text(telephony_remote_text(record, tag))) == 1;
}

/* ---- Users ------------------------------------------------------------------------------ */

/* Counts the user if a peer is the home. */
static bool audit_is_at_peer(struct audit *a, const char *id, const char *uri,
                             struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf name = {0};
    struct directory_home home;
    if (directory_home_find(audit_view(a), span_text(uri), arena, &home) ==
        DIRECTORY_HOME_NOBODY)
        (void)directory_home_find(audit_view(a), span_text(id), arena, &home);
    if (!home.peer)
        return false;
    a->peer_count++;
    strbuf_printf(&name, "%s (%s)", utf8_printable(id, arena), home.peer->name);
    if (peer_home_lacks_cluster(home.peer, a->cluster))
        telephony_check_count(&a->peer_lacks, name.data);
    return true;
}

static void audit_compare_user(struct audit *a, const struct xml_node *record,
                               struct arena *arena)
{
    const char *id = telephony_remote_text(record, "userid");
    const char *uri = telephony_remote_text(record, "directoryUri");
    const char *name = utf8_printable(id, arena);
    Admin__EndUser *ours = NULL;
    if (!audit_flag(record, "homeCluster") ||
        strcmp(telephony_remote_text(record, "status"), "2") == 0)
        return;
    a->home_count++;
    if (audit_flag(record, "imAndPresenceEnable"))
        telephony_check_count(&a->enabled_there, name);
    if (!a->has_default_profile && !telephony_remote_text(record, "serviceProfile")[0])
        telephony_check_count(&a->no_profile, name);
    if (directory_user_by_id(audit_view(a), span_text(id), arena, &ours) != 1 && uri[0])
        (void)directory_user_by_field(audit_view(a), "directory_uri", span_text(uri), arena,
                                      &ours);
    if (ours && directory_user_has_im(ours))
        a->here_count++;
    else if (audit_is_at_peer(a, id, uri, arena))
        return;
    if (!ours)
        telephony_check_count(&a->missing_here, name);
    else if (!directory_user_has_im(ours))
        telephony_check_count(&a->not_enabled_here, name);
    else if (strcasecmp(ours->directory_uri, uri) != 0)
        telephony_check_count(&a->other_uri, name);
}

static void audit_report_users(struct audit *a)
{
    const struct {
        const char *id;
        const struct telephony_check_tally *tally;
        const char *problem, *fix;
    } rows[] = {
        {"telephony.im_enabled", &a->enabled_there, "enabled for IM on the telephony cluster",
         "on the telephony cluster: presencectl user update USER --im-enabled false"},
        {"telephony.missing", &a->missing_here, "missing on this central cluster",
         "sync both clusters from the same LDAP directory, or presencectl user add USER"},
        {"telephony.peer", &a->peer_lacks,
         "at home at a peer that lacks this telephony cluster",
         "on that peer: presencectl telephony add"},
        {"telephony.not_enabled", &a->not_enabled_here,
         "not enabled for IM on this central cluster",
         "presencectl user update USER --home-cluster true --im-enabled true --disabled "
         "false"},
        {"telephony.directory_uri", &a->other_uri,
         "with a different directory URI on this central cluster",
         "map the directory URI from the same LDAP attribute (mail) in both clusters"},
        {"telephony.profile", &a->no_profile, "without a service profile",
         "on the telephony cluster: presencectl profile add NAME --im-primary SERVICE "
         "--default"},
    };
    size_t wrong = 0;
    for (size_t i = 0; i < COUNT_OF(rows); i++)
        wrong += telephony_check_report(a->check, rows[i].id, rows[i].tally, a->cluster->name,
                                        rows[i].problem, rows[i].fix);
    if (wrong == 0)
        check_report_add(a->check, "telephony.users", CHECK_REPORT_PASS, NULL,
                         "%s: all %zu home users are enabled for IM here%s and not there",
                         a->cluster->name, a->home_count,
                         a->peer_count ? " or at a peer," : "");
    audit_end(a);
}

static void audit_ask_users(struct audit *a);

static void audit_got_users(const struct telephony_remote_reply *reply, void *arg)
{
    struct audit *a = arg;
    CLEANUP(arena_done) struct arena scratch = {0};
    size_t count = 0;
    if (reply->status != TELEPHONY_REMOTE_OK) {
        audit_give_up(a, reply->reason);
        return;
    }
    for (const struct xml_node *user = xml_node_child(reply->result, "user", NULL); user;
         user = xml_node_next(user, "user", NULL), count++) {
        audit_compare_user(a, user, &scratch);
        arena_reset(&scratch);
    }
    a->listed_count += count;
    if (count == AUDIT_PAGE_SIZE)
        audit_ask_users(a);
    else
        audit_report_users(a);
}

static void audit_ask_users(struct audit *a)
{
    CLEANUP(strbuf_done) struct strbuf arguments = {0};
    strbuf_printf(
        &arguments,
        "<searchCriteria><userid>%%</userid></searchCriteria><returnedTags><userid/>"
        "<status/><homeCluster/><imAndPresenceEnable/><serviceProfile/><directoryUri/>"
        "</returnedTags><skip>%zu</skip><first>%d</first>",
        a->listed_count, AUDIT_PAGE_SIZE);
    audit_ask(a, "listUser", arguments.data, audit_got_users);
}

/* ---- Profiles and UC services ----------------------------------------------------------- */

static void audit_got_profiles(const struct telephony_remote_reply *reply, void *arg)
{
    struct audit *a = arg;
    if (reply->status != TELEPHONY_REMOTE_OK) {
        audit_give_up(a, reply->reason);
        return;
    }
    for (const struct xml_node *profile = xml_node_child(reply->result, NULL, NULL); profile;
         profile = xml_node_next(profile, NULL, NULL))
        a->has_default_profile |= audit_flag(profile, "isDefault");
    audit_ask_users(a);
}

/* Whether the host may be a node of this cluster. A name may be: check_reach.h only tries
 * whether it answers. */
static bool audit_may_be_ours(const struct topology *topology, const char *host)
{
    struct cidr wanted, node;
    if (cidr_parse(span_text(host), &wanted) < 0)
        return true;
    for (size_t i = 0; i < topology->count; i++)
        if (cidr_parse(span_text(topology->nodes[i].address), &node) == 0 &&
            cidr_has(&wanted, node.bytes))
            return true;
    return false;
}

static void audit_check_services(struct audit *a, const struct xml_node *services)
{
    CLEANUP(strbuf_done) struct strbuf use = {0};
    struct topology topology;
    bool has_ours = a->cluster->gets_profile;
    (void)topology_read(audit_view(a), &a->arena, &topology);
    strbuf_printf(&use, "IM and Presence in a UC service of %s", a->cluster->name);
    for (const struct xml_node *s = xml_node_child(services, NULL, NULL); s;
         s = xml_node_next(s, NULL, NULL)) {
        const char *host = telephony_remote_text(s, "hostnameorip");
        uint32_t port = 0;
        if (strcmp(telephony_remote_text(s, "serviceType"), "IM and Presence") != 0)
            continue;
        has_ours |= audit_may_be_ours(&topology, host);
        if (decimal_u32(span_text(telephony_remote_text(s, "port")), &port) < 0 || port == 0)
            port = UDS_SRV_CHECK_PORT;
        check_report_add_endpoint(
            a->check,
            (struct check_report_endpoint){
                .id = "telephony.endpoint",
                .use = use.data,
                .host = host,
                .port = (uint16_t)port,
                .fix = "start the server, or correct the UC service on the telephony cluster"});
    }
    a->lacks_service = !has_ours;
}

/* The first request also shows whether the stored status is current. */
static void audit_got_services(const struct telephony_remote_reply *reply, void *arg)
{
    struct audit *a = arg;
    const char *status = a->cluster->status, *reason = a->cluster->reason;
    char fix[400];
    if (reply->status != TELEPHONY_REMOTE_OK) {
        status = telephony_remote_status_name(reply->status);
        reason = reply->reason;
    }
    (void)snprintf(fix, sizeof(fix), "correct the cause, then: presencectl telephony sync %s",
                   a->cluster->name);
    check_report_add(a->check, "telephony.status",
                     reason[0] ? CHECK_REPORT_WARN : CHECK_REPORT_PASS, fix, "%s (%s): %s%s%s",
                     a->cluster->name, a->cluster->address, status, reason[0] ? ": " : "",
                     reason);
    if (reply->status != TELEPHONY_REMOTE_OK) {
        audit_end(a);
        return;
    }
    audit_check_services(a, reply->result);
    a->deadline_ms += AUDIT_TOTAL_MS - AUDIT_FIRST_MS;
    audit_ask(a, "listServiceProfile",
              "<searchCriteria><name>%</name></searchCriteria>"
              "<returnedTags><isDefault/></returnedTags>",
              audit_got_profiles);
}

static void audit_start(struct check_report *c, const Admin__TelephonyCluster *cluster)
{
    if (cluster->learned_from[0])
        return; /* there are no AXL credentials for it */
    struct audit *a = mem_zeroed(1, sizeof(*a));
    a->check = c;
    if (OBJECT_READ(audit_view(a), kinds_telephony_cluster, span_text(cluster->name), &a->arena,
                    &a->cluster) != 1) {
        arena_done(&a->arena);
        free(a);
        return;
    }
    a->has_default_profile = a->cluster->gets_profile;
    a->deadline_ms = monoclock_ms() + AUDIT_FIRST_MS;
    check_report_hold(a->check);
    audit_ask(a, "listUcService",
              "<searchCriteria><name>%</name></searchCriteria>"
              "<returnedTags><serviceType/><hostnameorip/><port/></returnedTags>",
              audit_got_services);
}

void telephony_audit_clusters(struct check_report *c)
{
    OBJECT_EACH (kinds_telephony_cluster, cluster, replica_view(c->services->replica), NULL)
        audit_start(c, cluster);
}
