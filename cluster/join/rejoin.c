/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/join/rejoin.h"

#include <stdio.h>

#include "base/event/loop.h"
#include "base/net/tls_context.h"
#include "base/util/err.h"
#include "cluster/ha/member_cache.h"
#include "cluster/join/join_server.h"
#include "cluster/link/cluster_types.h"

enum {
    REJOIN_PAUSE_MS = 500,
    REJOIN_DUPLICATE_ANSWERS = 3, /* the first may come before our last connection has closed */
};

struct rejoin {
    struct join_client_self self;
    struct member_cache members;
    struct node_cert former;
    struct cluster_join join;
    struct wheel_timer pause;
    void (*waiting)(const char *why);
    size_t attempt_count, duplicate_count;
    uint64_t until_ms;
    int rc;
    struct strbuf *why, *hint;
};

bool rejoin_has_members(const char *data_dir)
{
    struct member_cache members;
    member_cache_open(&members, data_dir, 0);
    const bool has_members = members.count > 0;
    member_cache_done(&members);
    return has_members;
}

/* Returns the final result, or ERR_TIMEOUT if another attempt may succeed. */
static int rejoin_judge(struct rejoin *r, const struct cluster_join *join)
{
    const char *hint = "start the other nodes, then this one; if their addresses have changed, "
                       "list one under `seeds`. If no quorum is left, or most "
                       "nodes wait like this one: " JOIN_SERVER_RECOVER_HINT;
    int rc = ERR_TIMEOUT;
    if (join->status == RPC_STATUS_ABORTED) {
        rc = ERR_FOREIGN;
    } else if (join->status == RPC_STATUS_FAILED_PRECONDITION) {
        hint = strbuf_span(&join->hint).ptr;
        rc = ERR_DENIED;
    } else if (join->status == RPC_STATUS_PERMISSION_DENIED) {
        hint = JOIN_SERVER_MOVED_HINT;
    } else if (join->status == RPC_STATUS_UNIMPLEMENTED ||
               join->status == RPC_STATUS_INVALID_ARGUMENT) {
        hint = JOIN_SERVER_REMOVE_HINT;
        rc = ERR_DENIED;
    } else if (join->status == RPC_STATUS_ALREADY_EXISTS &&
               ++r->duplicate_count == REJOIN_DUPLICATE_ANSWERS) {
        hint = "if this is the original, stop the other one and start this one; otherwise this "
               "is a duplicate: empty its data_dir";
        rc = ERR_DENIED;
    }
    strbuf_clear(r->why);
    strbuf_clear(r->hint);
    strbuf_add(r->why, strbuf_span(&join->why));
    strbuf_add_text(r->hint, hint);
    return join->rc == 0 ? 0 : rc;
}

static void rejoin_answered(struct cluster_join *join, struct node_cert *cert, void *arg)
{
    struct rejoin *r = arg;
    (void)cert;
    r->rc = rejoin_judge(r, join);
    cluster_join_done(join);
    /* Not before each member was tried by name and by address. */
    const bool is_over = loop_now_ms(r->self.loop) >= r->until_ms &&
                         r->attempt_count >= 2 * (r->self.seed_count + r->members.count);
    if (r->rc != ERR_TIMEOUT || is_over) {
        loop_stop(r->self.loop);
        return;
    }
    r->waiting(strbuf_span(r->why).ptr);
    loop_timer_after(r->self.loop, &r->pause, REJOIN_PAUSE_MS);
}

/* One address for each attempt, because another cluster may answer at a member's former one.
 * The seeds and the members take turns, and each member goes through its name and addresses. */
static struct cluster_seed rejoin_next_place(struct rejoin *r)
{
    const size_t count = r->self.seed_count + r->members.count;
    const size_t at = r->attempt_count % count, round = r->attempt_count / count;
    r->attempt_count++;
    if (at < r->self.seed_count)
        return r->self.seeds[at];
    const struct links_peer *member = &r->members.peers[at - r->self.seed_count];
    const size_t name_count = member->host != NULL;
    const size_t n = round % (name_count + member->address_count);
    struct cluster_seed place = {.port = member->port};
    (void)snprintf(place.host, sizeof(place.host), "%s",
                   n < name_count ? member->host : member->addresses[n - name_count]);
    return place;
}

static void rejoin_ask(struct wheel_timer *timer, void *arg)
{
    struct rejoin *r = arg;
    const struct cluster_seed place = rejoin_next_place(r);
    struct join_client *client = NULL;
    (void)timer;
    if (r->until_ms == 0)
        r->until_ms = loop_now_ms(r->self.loop) + REJOIN_TIMEOUT_MS;
    r->join =
        (struct cluster_join){.address_count = 1, .port = place.port, .former = &r->former};
    (void)snprintf(r->join.addresses[0], CLUSTER_ADDRESS_SIZE, "%.253s", place.host);
    join_client_start(&r->self, &r->join, rejoin_answered, r, &client);
}

static bool rejoin_load(struct rejoin *r, const char *data_dir)
{
    struct tls_context *tls = NULL;
    member_cache_open(&r->members, data_dir, 0);
    if (r->members.count == 0 || node_cert_load(data_dir, &r->former, r->why) != 1)
        return false;
    const struct tls_pem pem = node_cert_pem(&r->former);
    const int rc = tls_context_new(
        &(struct tls_context_config){
            .pem = &pem, .session_id_context = "presenced-link", .side = TLS_CONTEXT_CLIENT},
        &tls, r->why);
    tls_context_free(tls);
    return rc == 0;
}

int rejoin_run(const char *data_dir, struct join_client_self self,
               void (*waiting)(const char *why), struct strbuf *why, struct strbuf *hint)
{
    struct rejoin r = {
        .self = self, .waiting = waiting, .why = why, .hint = hint, .rc = ERR_DENIED};
    r.pause = (struct wheel_timer){.expired = rejoin_ask, .arg = &r};
    if (!rejoin_load(&r, data_dir)) {
        strbuf_printf(why, "%sthe node's certificate or the members' addresses are lost too",
                      why->size ? ": " : "");
        strbuf_add_text(hint, "run `presencectl node remove NAME` on another node, empty "
                              "data_dir, and join again");
    } else if ((r.rc = loop_new("rejoin", 1, &r.self.loop)) == 0) {
        loop_timer_after(r.self.loop, &r.pause, 0);
        loop_run(r.self.loop);
        loop_free(r.self.loop);
    }
    node_cert_done(&r.former);
    member_cache_done(&r.members);
    return r.rc;
}
