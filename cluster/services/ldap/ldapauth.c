/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldapauth.h"

#include <inttypes.h>

#include "base/event/loop.h"
#include "base/event/pool.h"
#include "base/event/rwlock.h"
#include "base/sys/log.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "cluster/services/ldap/ldappool.h"
#include "cluster/services/ldap/ldapschema.h"

enum {
    LDAPAUTH_THREADS = 8,
    LDAPAUTH_QUEUE_MAX = 1024,
    LDAPAUTH_RETRY_MS = 60000,  /* how long a failed server is tried last */
    LDAPAUTH_PROBES_MAX = 3,    /* threads that may wait for failed servers */
    LDAPAUTH_PAUSE_MS = 300000, /* no bind as a manager whose password was rejected */
    LDAPAUTH_REJECTING_MS =
        24 * 3600000, /* how long the server that rejected it is tried last */
    LDAPAUTH_SERVER_SLOTS = 256,
};

struct ldapauth {
    struct pool *pool;
    struct ldappool *connections;
    struct atomic_cell is_closing;
    struct atomic_cell probe_count;
    struct atomic_cell retry_ms[LDAPAUTH_SERVER_SLOTS]; /* by URI hash; 0: healthy */
    struct rwlock lock;                                 /* for the next two */
    struct hashmap paused;   /* manager account -> end of the pause */
    uint64_t paused_version; /* of the configuration */
};

struct ldapauth_request {
    struct pool_job job;
    struct ldapauth *auth;
    struct arena arena;
    const struct statedb_view *view;
    uint64_t version, deadline_ms;
    struct ldapsource source;  /* the user's directory */
    struct ldapsource *others; /* loaded only if the entry is absent there */
    size_t other_count;
    bool is_absent; /* the last directory that answered has no such entry */
    const char *user_id, *ldap_id;
    struct span password;
    enum ldapauth_result result;
    struct atomic_cell is_abandoned;

    /* Used only on the caller's loop. */
    ldapauth_done_fn done;
    void *arg;
    struct wheel_timer deadline;

    /* The caller and the job each hold a reference. A job may be discarded on any thread. */
    struct rwlock lock;
    unsigned references;
};

/* ---- On an LDAP thread ---------------------------------------------------------------- */

struct ldapauth_match {
    const struct ldapschema *schema;
    size_t count;
    struct strbuf dn, id;
};

static void ldapauth_match_done(struct ldapauth_match *match)
{
    strbuf_done(&match->dn);
    strbuf_done(&match->id);
}

static int ldapauth_add_match(struct ldapconn *c, LDAPMessage *entry, void *arg)
{
    struct ldapauth_match *match = arg;
    if (++match->count > 1)
        return ERR_EXISTS;
    char *dn = ldap_get_dn(c->ld, entry);
    strbuf_add_text(&match->dn, dn ? dn : "");
    ldap_memfree(dn);
    (void)ldapschema_entry_id(match->schema, c, entry, &match->id);
    return 0;
}

/* The lock is held. */
static void ldapauth_end_pauses(struct ldapauth *auth)
{
    void *end_ms = NULL;
    for (size_t at = 0; hashmap_next(&auth->paused, &at, NULL, &end_ms);)
        free(end_ms);
    hashmap_done(&auth->paused);
}

/* Whether binds as this manager are paused; with `begins`, pauses them. A change of the
 * configuration ends every pause. */
static bool ldapauth_pause(const struct ldapauth_request *r,
                           const struct ldapconn_config *config, bool begins)
{
    struct ldapauth *auth = r->auth;
    CLEANUP(strbuf_done) struct strbuf key = {0};
    strbuf_printf(&key, "%s %" PRIx64 " %s", config->servers[0],
                  hashmap_hash(span_text(config->bind_password)), config->bind_dn);
    rwlock_write(&auth->lock);
    if (r->version > auth->paused_version) {
        auth->paused_version = r->version;
        ldapauth_end_pauses(auth);
    }
    uint64_t *end_ms = hashmap_find(&auth->paused, strbuf_span(&key));
    if (begins && !end_ms) {
        end_ms = mem_zeroed(1, sizeof(*end_ms));
        (void)hashmap_set(&auth->paused, strbuf_span(&key), end_ms);
    }
    if (begins)
        *end_ms = monoclock_ms() + LDAPAUTH_PAUSE_MS;
    const bool is_paused = end_ms && *end_ms > monoclock_ms();
    rwlock_leave(&auth->lock);
    return is_paused;
}

/* One check at one server. */
struct ldapauth_attempt {
    struct ldapauth_request *request;
    const struct ldapsource *source;
    size_t server;
    struct ldappool_pair *pair;
    struct ldapauth_match match;
    bool is_password_sent;
};

static struct atomic_cell *ldapauth_retry_time(const struct ldapauth_request *r,
                                               const char *uri)
{
    return &r->auth->retry_ms[hashmap_hash(span_text(uri)) % LDAPAUTH_SERVER_SLOTS];
}

/* Makes the connection's server the last to be tried. Returns rc. */
static int ldapauth_fail(const struct ldapauth_request *r, struct ldapconn *c, int rc)
{
    struct atomic_cell *retry_ms = ldapauth_retry_time(r, c->server);
    ldapconn_close(c);
    if (atomic_cell_get(retry_ms) > monoclock_ms() || rc == ERR_CLOSED)
        return rc;
    atomic_cell_set(retry_ms, monoclock_ms() + LDAPAUTH_RETRY_MS);
    log_warn("ldap: server unavailable for authentication",
             LOG_SPAN("error", strbuf_span(&c->error)));
    return rc;
}

static int ldapauth_open_search(struct ldapauth_attempt *a)
{
    const struct ldapauth_request *r = a->request;
    const struct ldapconn_config *config = &a->source->connection;
    struct ldapconn *c = &a->pair->search;
    ldapconn_close(c);
    ldapconn_close(&a->pair->bind); /* it has probably shared the other's fate */
    if (ldapauth_pause(r, config, false))
        return ERR_DENIED;
    const int rc = ldapconn_open(c, config, a->server);
    if (rc == 0)
        return 0;
    if (c->code != LDAP_INVALID_CREDENTIALS && c->code != LDAP_CONSTRAINT_VIOLATION)
        return ldapauth_fail(r, c, rc);
    (void)ldapauth_pause(r, config, true);
    atomic_cell_set(ldapauth_retry_time(r, c->server), monoclock_ms() + LDAPAUTH_REJECTING_MS);
    log_error("ldap: the manager account was rejected, pausing its binds",
              LOG_STR("bind_dn", config->bind_dn), LOG_STR("server", c->server),
              LOG_STR("reason", ldapconn_rejection(c)),
              LOG_U64("seconds", LDAPAUTH_PAUSE_MS / 1000));
    return rc;
}

static int ldapauth_search(struct ldapauth_attempt *a)
{
    const struct ldapauth_request *r = a->request;
    struct ldapconn *c = &a->pair->search;
    struct ldapsource source = *a->source;
    struct ldapschema schema = {0};
    if (a->pair->server_type)
        source.server_type = a->pair->server_type; /* saves reading the root DSE */
    int rc = ldapschema_resolve(c, &source, &schema);
    if (rc < 0)
        return rc;
    a->pair->server_type = schema.is_active_directory ? "active-directory" : "openldap";
    CLEANUP(strbuf_done) struct strbuf filter = {0};
    strbuf_printf(&filter, "(&%s", schema.user_filter);
    if (r->others) {
        ldapschema_id_filter(&schema, r->ldap_id, &filter);
    } else {
        strbuf_printf(&filter, "(%s=", schema.attributes[LDAPSCHEMA_USER_ID]);
        ldapconn_escape(&filter, span_text(r->user_id));
        strbuf_add_byte(&filter, ')');
    }
    strbuf_add_byte(&filter, ')');
    ldapauth_match_done(&a->match);
    a->match = (struct ldapauth_match){.schema = &schema};
    struct ldapconn_search search = {.base = source.search_base,
                                     .scope = LDAP_SCOPE_SUBTREE,
                                     .filter = filter.data,
                                     .attributes = (const char *[]){schema.id_attribute, NULL},
                                     .entry = ldapauth_add_match,
                                     .arg = &a->match};
    rc = ldapconn_search(c, &search);
    a->match.schema = NULL;
    if (rc == ERR_EXISTS)
        ldapconn_close(c); /* more results may follow */
    return rc == ERR_EXISTS ? 0 : rc;
}

static int ldapauth_find(struct ldapauth_attempt *a)
{
    struct ldapconn *c = &a->pair->search;
    if (ldapconn_is_alive(c)) {
        const int rc = ldapauth_search(a);
        if (rc == 0)
            return 0;
        if (rc != ERR_PROTOCOL) /* that one includes a lost connection */
            return ldapauth_fail(a->request, c, rc);
    }
    int rc = ldapauth_open_search(a);
    if (rc < 0)
        return rc;
    rc = ldapauth_search(a);
    return rc < 0 ? ldapauth_fail(a->request, c, rc) : 0;
}

/* Sets the request's result and returns 0, or returns a negative error if there is no verdict.
 */
static int ldapauth_bind(struct ldapauth_attempt *a)
{
    struct ldapauth_request *r = a->request;
    struct ldapconn *c = &a->pair->bind;
    struct ldapconn_config anonymous = a->source->connection;
    anonymous.bind_dn = "";
    int rc = ldapconn_is_alive(c) ? 0 : ldapconn_open(c, &anonymous, a->server);
    if (rc < 0)
        return ldapauth_fail(r, c, rc);
    const uint64_t now_ms = monoclock_ms();
    if (now_ms >= r->deadline_ms || atomic_cell_get(&r->is_abandoned))
        return ERR_TIMEOUT;
    a->is_password_sent = true;
    rc = ldapconn_bind(c, strbuf_span(&a->match.dn).ptr, r->password,
                       (uint32_t)(r->deadline_ms - now_ms));
    r->result = rc == 0            ? LDAPAUTH_ACCEPTED
                : rc == ERR_DENIED ? LDAPAUTH_REJECTED
                                   : LDAPAUTH_UNAVAILABLE;
    if (rc != ERR_DENIED)
        return rc < 0 ? ldapauth_fail(r, c, rc) : 0;
    log_info("ldap: bind rejected", LOG_STR("user_id", r->user_id),
             LOG_STR("reason", ldapconn_rejection(c)));
    return 0;
}

/* Returns true if no further server of this directory may be asked. */
static bool ldapauth_ask_server(struct ldapauth_request *r, const struct ldapsource *source,
                                size_t server)
{
    const char *uri = source->connection.servers[server];
    struct ldapauth_attempt a = {
        .request = r,
        .source = source,
        .server = server,
        .pair = ldappool_take(r->auth->connections, r->version, source->directory->uuid, uri)};
    a.pair->search.cancel = a.pair->bind.cancel = &r->auth->is_closing;
    a.pair->search.timeout_ms = LDAPCONN_CONNECT_MS;
    int rc = ldapauth_find(&a);
    if (rc == 0) {
        /* Another LDAP ID means that the user ID now belongs to a different person. */
        const bool is_other = (source->is_own_server || r->others) &&
                              !span_is(strbuf_span(&a.match.id), r->ldap_id);
        r->is_absent = a.match.count == 0 || (a.match.count == 1 && is_other);
        if (a.match.count == 1 && !is_other)
            rc = ldapauth_bind(&a);
        else
            r->result = LDAPAUTH_REJECTED;
    }
    if (rc == 0)
        atomic_cell_set(ldapauth_retry_time(r, uri), 0);
    ldapauth_match_done(&a.match);
    ldappool_put(r->auth->connections, a.pair, r->job.home);
    return rc == 0 || a.is_password_sent;
}

/* Tries the servers whose bits are set, in their order; true once one has answered. */
static bool ldapauth_ask_servers(struct ldapauth_request *r, const struct ldapsource *source,
                                 unsigned servers)
{
    for (size_t i = 0; servers >> i && !atomic_cell_get(&r->is_abandoned); i++)
        if ((servers >> i & 1U) && ldapauth_ask_server(r, source, i))
            return true;
    return false;
}

static void ldapauth_ask_directory(struct ldapauth_request *r, const struct ldapsource *source)
{
    unsigned healthy = 0, failed = 0;
    for (size_t i = 0; i < source->connection.server_count; i++) {
        struct atomic_cell *retry_ms = ldapauth_retry_time(r, source->connection.servers[i]);
        *(atomic_cell_get(retry_ms) > monoclock_ms() ? &failed : &healthy) |= 1U << i;
    }
    /* A user who has left must not wait for the failed servers of unrelated directories. */
    if (ldapauth_ask_servers(r, source, healthy) || !failed || r->others)
        return;
    /* Limit the threads that retry failed servers, so that a hung directory cannot starve the
     * others. */
    if (atomic_cell_raise(&r->auth->probe_count, 1) <= LDAPAUTH_PROBES_MAX)
        (void)ldapauth_ask_servers(r, source, failed);
    atomic_cell_lower(&r->auth->probe_count, 1);
}

static void ldapauth_work(struct pool_job *job)
{
    struct ldapauth_request *r = CONTAINER_OF(job, struct ldapauth_request, job);
    if (!r->others)
        ldapauth_ask_directory(r, &r->source);
    for (size_t i = 0; r->others && i < r->other_count && r->is_absent; i++)
        ldapauth_ask_directory(r, &r->others[i]);
}

/* ---- On the caller's loop ------------------------------------------------------------- */

static void ldapauth_release(struct message *message)
{
    struct ldapauth_request *r = CONTAINER_OF(message, struct ldapauth_request, job.done);
    rwlock_write(&r->lock);
    const bool is_last = --r->references == 0;
    rwlock_leave(&r->lock);
    if (!is_last)
        return;
    rwlock_done(&r->lock);
    arena_wipe(&r->arena);
    free(r);
}

void ldapauth_cancel(struct ldapauth_request *request)
{
    atomic_cell_set(&request->is_abandoned, 1);
    wheel_cancel(loop_wheel(request->job.home), &request->deadline);
    ldapauth_release(&request->job.done);
}

static void ldapauth_answer(struct ldapauth_request *r, enum ldapauth_result result)
{
    const ldapauth_done_fn done = r->done;
    void *arg = r->arg;
    ldapauth_cancel(r);
    done(result, arg);
}

static void ldapauth_expire(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    ldapauth_answer(arg, LDAPAUTH_UNAVAILABLE);
}

static void ldapauth_deliver(struct message *message, void *owner)
{
    struct ldapauth_request *r = CONTAINER_OF(message, struct ldapauth_request, job.done);
    (void)owner;
    if (atomic_cell_get(&r->is_abandoned)) {
        ldapauth_release(message);
        return;
    }
    if (r->is_absent && !r->others) {
        r->other_count =
            ldapsource_load_others(r->view, &r->source, true, &r->arena, &r->others);
        if (r->other_count > 0 && pool_submit(r->auth->pool, &r->job) == 0)
            return;
    }
    r->references--; /* the job's; ldapauth_answer() releases the caller's */
    ldapauth_answer(r, r->result);
}

struct ldapauth_request *ldapauth_check(struct ldapauth *auth, struct loop *loop,
                                        const struct statedb_view *view,
                                        const struct ldapauth_user *user, struct span password,
                                        ldapauth_done_fn done, void *arg)
{
    struct ldapauth_request *r = mem_zeroed(1, sizeof(*r));
    *r = (struct ldapauth_request){
        .job = {.done = {.deliver = ldapauth_deliver, .discard = ldapauth_release},
                .work = ldapauth_work,
                .home = loop},
        .auth = auth,
        .view = view,
        .version = ldapsource_version(view),
        .deadline_ms = monoclock_ms() + LDAPAUTH_DEADLINE_MS,
        .result = LDAPAUTH_UNAVAILABLE,
        .done = done,
        .arg = arg,
        .deadline = {.expired = ldapauth_expire, .arg = r},
        .references = 2};
    rwlock_init(&r->lock);
    r->user_id = arena_text(&r->arena, span_text(user->user_id));
    r->ldap_id = arena_text(&r->arena, span_text(user->ldap_id));
    r->password = arena_copy(&r->arena, password);
    wheel_set(loop_wheel(loop), &r->deadline, loop_now_ms(loop) + LDAPAUTH_DEADLINE_MS);

    if (!ldapsource_load_for_bind(view, user->ldap_directory, &r->arena, &r->source))
        r->result = LDAPAUTH_NOT_CONFIGURED;
    else if (password.size == 0 || memchr(password.ptr, '\0', password.size))
        r->result = LDAPAUTH_REJECTED; /* a server may treat either as an anonymous bind */
    else if (pool_submit(auth->pool, &r->job) == 0)
        return r;
    loop_later(loop, &r->job.done);
    return r;
}

int ldapauth_new(struct ldapauth **ret_auth)
{
    CLEANUP(mem_release) struct ldapauth *auth = mem_zeroed(1, sizeof(*auth));
    ldapconn_initialize();
    int rc = ldappool_new(&auth->connections);
    if (rc == 0)
        rc = pool_new(LDAPAUTH_THREADS, LDAPAUTH_QUEUE_MAX, &auth->pool);
    if (rc < 0) {
        ldappool_free(auth->connections);
        return rc;
    }
    rwlock_init(&auth->lock);
    *ret_auth = STEAL(auth);
    return 0;
}

void ldapauth_free(struct ldapauth *auth)
{
    if (!auth)
        return;
    atomic_cell_set(&auth->is_closing, 1);
    pool_free(auth->pool);
    ldappool_free(auth->connections);
    ldapauth_end_pauses(auth);
    rwlock_done(&auth->lock);
    free(auth);
}

bool ldapauth_is_enabled(const struct statedb_view *view, const char *ldap_directory)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    struct ldapsource source;
    return ldap_directory ? ldapsource_load_for_bind(view, ldap_directory, &arena, &source)
                          : ldapsource_authentication(view, &arena) != NULL;
}
