/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldap_auth.h"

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
#include "cluster/services/ldap/ldap_pool.h"
#include "cluster/services/ldap/ldap_schema.h"

enum {
    LDAP_AUTH_THREADS = 8,
    LDAP_AUTH_QUEUE_MAX = 1024,
    LDAP_AUTH_RETRY_MS = 60000,  /* how long a failed server is tried last */
    LDAP_AUTH_PROBES_MAX = 3,    /* threads that may wait for failed servers */
    LDAP_AUTH_PAUSE_MS = 300000, /* no bind as a manager whose password was rejected */
    LDAP_AUTH_REJECTING_MS =
        24 * 3600000, /* how long the server that rejected it is tried last */
    LDAP_AUTH_SERVER_SLOTS = 256,
    LDAP_AUTH_SILENCE_MS = 1500, /* then a pooled connection is replaced */
    LDAP_AUTH_TRUSTED_MS = 1000, /* after a response, a connection needs no probe */
};

struct ldap_auth {
    struct pool *pool;
    struct ldap_pool *connections;
    struct atomic_cell is_closing;
    struct atomic_cell probe_count;
    struct atomic_cell retry_ms[LDAP_AUTH_SERVER_SLOTS]; /* by URI hash; 0: healthy */
    struct rwlock lock;                                  /* for the next two */
    struct hashmap paused;   /* manager account -> end of the pause */
    uint64_t paused_version; /* of the configuration */
};

enum ldap_auth_mode { LDAP_AUTH_BIND, LDAP_AUTH_PROBE, LDAP_AUTH_LOOKUP };

struct ldap_auth_request {
    struct pool_job job;
    enum ldap_auth_mode mode;
    uint64_t login_ms; /* see ldap_auth_lookup() */
    struct ldap_auth *auth;
    struct arena arena;
    const struct statedb_view *view;
    uint64_t version, deadline_ms;
    struct ldap_source source;  /* the user's directory */
    struct ldap_source *others; /* loaded only if the entry is absent there */
    size_t other_count;
    bool is_absent; /* the last directory that answered has no such entry */
    bool is_empty;  /* the user's own directory finds nobody at all */
    const char *user_id, *ldap_id;
    struct span password;
    enum ldap_auth_result result;
    struct atomic_cell is_abandoned;

    /* Used only on the caller's loop. */
    ldap_auth_done_fn done;
    void *arg;
    struct wheel_timer deadline;

    /* The caller and the job each hold a reference. A job may be discarded on any thread. */
    struct rwlock lock;
    unsigned references;
};

/* ---- On an LDAP thread ---------------------------------------------------------------- */

struct ldap_auth_match {
    const struct ldap_schema *schema;
    size_t count;
    struct strbuf dn, id;
    bool is_expired;
    uint64_t password_ms; /* ldap_schema_password_time() */
};

static void ldap_auth_match_done(struct ldap_auth_match *match)
{
    strbuf_done(&match->dn);
    strbuf_done(&match->id);
}

static int ldap_auth_add_match(struct ldap_conn *c, LDAPMessage *entry, void *arg)
{
    struct ldap_auth_match *match = arg;
    if (++match->count > 1)
        return 0;
    char *dn = ldap_get_dn(c->ld, entry);
    strbuf_add_text(&match->dn, dn ? dn : "");
    ldap_memfree(dn);
    (void)ldap_schema_entry_id(match->schema, c, entry, &match->id);
    match->is_expired = ldap_schema_is_expired(match->schema, c, entry);
    match->password_ms = ldap_schema_password_time(match->schema, c, entry);
    return 0;
}

/* The lock is held. */
static void ldap_auth_end_pauses(struct ldap_auth *auth)
{
    void *end_ms = NULL;
    for (size_t at = 0; hashmap_next(&auth->paused, &at, NULL, &end_ms);)
        free(end_ms);
    hashmap_done(&auth->paused);
}

/* Whether binds as this manager are paused; with `begins`, pauses them. A change of the
 * configuration ends every pause. */
static bool ldap_auth_pause(const struct ldap_auth_request *r,
                            const struct ldap_conn_config *config, bool begins)
{
    struct ldap_auth *auth = r->auth;
    CLEANUP(strbuf_done) struct strbuf key = {0};
    strbuf_printf(&key, "%s %" PRIx64 " %s", config->servers[0],
                  hashmap_hash(span_text(config->bind_password)), config->bind_dn);
    rwlock_write(&auth->lock);
    if (r->version > auth->paused_version) {
        auth->paused_version = r->version;
        ldap_auth_end_pauses(auth);
    }
    uint64_t *end_ms = hashmap_find(&auth->paused, strbuf_span(&key));
    if (begins && !end_ms) {
        end_ms = mem_zeroed(1, sizeof(*end_ms));
        (void)hashmap_set(&auth->paused, strbuf_span(&key), end_ms);
    }
    if (begins)
        *end_ms = monoclock_ms() + LDAP_AUTH_PAUSE_MS;
    const bool is_paused = end_ms && *end_ms > monoclock_ms();
    rwlock_leave(&auth->lock);
    return is_paused;
}

/* One check at one server. */
struct ldap_auth_attempt {
    struct ldap_auth_request *request;
    const struct ldap_source *source;
    size_t server;
    struct ldap_pool_pair *pair;
    struct ldap_auth_match match;
    bool is_password_sent;
};

static struct atomic_cell *ldap_auth_retry_time(const struct ldap_auth_request *r,
                                                const char *uri)
{
    return &r->auth->retry_ms[hashmap_hash(span_text(uri)) % LDAP_AUTH_SERVER_SLOTS];
}

/* Makes the connection's server the last to be tried. Returns rc. */
static int ldap_auth_fail(const struct ldap_auth_request *r, struct ldap_conn *c, int rc)
{
    struct atomic_cell *retry_ms = ldap_auth_retry_time(r, c->server);
    ldap_conn_close(c);
    if (atomic_cell_get(retry_ms) > monoclock_ms() || rc == ERR_CLOSED)
        return rc;
    atomic_cell_set(retry_ms, monoclock_ms() + LDAP_AUTH_RETRY_MS);
    log_warn("ldap: server unavailable for authentication",
             LOG_SPAN("error", strbuf_span(&c->error)));
    return rc;
}

static int ldap_auth_open_search(struct ldap_auth_attempt *a)
{
    const struct ldap_auth_request *r = a->request;
    const struct ldap_conn_config *config = &a->source->connection;
    struct ldap_conn *c = &a->pair->search;
    ldap_conn_close(c);
    ldap_conn_close(&a->pair->bind); /* it has probably shared the other's fate */
    if (ldap_auth_pause(r, config, false))
        return ERR_DENIED;
    const int rc = ldap_conn_open(c, config, a->server);
    if (rc == 0)
        return 0;
    if (c->code != LDAP_INVALID_CREDENTIALS && c->code != LDAP_CONSTRAINT_VIOLATION)
        return ldap_auth_fail(r, c, rc);
    (void)ldap_auth_pause(r, config, true);
    atomic_cell_set(ldap_auth_retry_time(r, c->server),
                    monoclock_ms() + LDAP_AUTH_REJECTING_MS);
    log_error("ldap: the manager account was rejected, pausing its binds",
              LOG_STR("bind_dn", config->bind_dn), LOG_STR("server", c->server),
              LOG_STR("reason", ldap_conn_rejection(c)),
              LOG_U64("seconds", LDAP_AUTH_PAUSE_MS / 1000));
    return rc;
}

/* Searches for the users that also match a term, which may be empty. Stops at the second. */
static int ldap_auth_search_term(struct ldap_auth_attempt *a, const struct ldap_schema *schema,
                                 const char *term, struct ldap_auth_match *match)
{
    CLEANUP(strbuf_done) struct strbuf filter = {0};
    strbuf_printf(&filter, "(&%s%s)", schema->user_filter, term);
    ldap_auth_match_done(match);
    *match = (struct ldap_auth_match){.schema = schema};
    const char *const attributes[] = {schema->id_attribute, schema->password_attribute,
                                      schema->expiry_attribute, NULL};
    struct ldap_conn_search search = {.base = a->source->search_base,
                                      .scope = LDAP_SCOPE_SUBTREE,
                                      .filter = filter.data,
                                      .attributes = attributes,
                                      .size_limit = 2,
                                      .entry = ldap_auth_add_match,
                                      .arg = match};
    const int rc = ldap_conn_search(&a->pair->search, &search);
    match->schema = NULL;
    return rc == ERR_TOO_BIG && match->count > (term[0] ? 1 : 0) ? 0 : rc;
}

static int ldap_auth_search(struct ldap_auth_attempt *a)
{
    struct ldap_auth_request *r = a->request;
    struct ldap_conn *c = &a->pair->search;
    struct ldap_source source = *a->source;
    struct ldap_schema schema = {0};
    if (a->pair->server_type)
        source.server_type = a->pair->server_type; /* saves reading the root DSE */
    int rc = ldap_schema_resolve(c, &source, &schema);
    if (rc < 0)
        return rc;
    a->pair->server_type = schema.is_active_directory ? "active-directory" : "openldap";
    CLEANUP(strbuf_done) struct strbuf by_name = {0}, by_id = {0};
    strbuf_printf(&by_name, "(%s=", schema.attributes[LDAP_SCHEMA_USER_ID]);
    ldap_conn_escape(&by_name, span_text(r->user_id));
    strbuf_add_byte(&by_name, ')');
    rc = ldap_auth_search_term(a, &schema, by_name.data, &a->match);
    /* The entry may have been renamed. Debian's OpenLDAP has no index for this search. */
    if (rc == 0 && (r->others || r->mode == LDAP_AUTH_LOOKUP) &&
        (a->match.count != 1 || !span_is(strbuf_span(&a->match.id), r->ldap_id))) {
        ldap_schema_id_filter(&schema, r->ldap_id, &by_id);
        rc = ldap_auth_search_term(a, &schema, by_id.data, &a->match);
    }
    if (rc == 0 && a->match.count == 0 && !r->others) {
        CLEANUP(ldap_auth_match_done) struct ldap_auth_match anybody = {0};
        rc = ldap_auth_search_term(a, &schema, "", &anybody);
        r->is_empty = rc == 0 && anybody.count == 0;
    }
    return rc;
}

static int ldap_auth_find(struct ldap_auth_attempt *a)
{
    struct ldap_conn *c = &a->pair->search;
    if (ldap_conn_is_alive(c)) {
        c->timeout_ms = LDAP_AUTH_SILENCE_MS;
        const int rc = ldap_auth_search(a);
        if (rc == 0)
            return 0;
        if (rc == ERR_TIMEOUT)
            ldap_pool_close_siblings(a->request->auth->connections, a->pair);
        else if (rc != ERR_PROTOCOL) /* that one includes a lost connection */
            return ldap_auth_fail(a->request, c, rc);
    }
    c->timeout_ms = LDAP_CONN_CONNECT_MS;
    int rc = ldap_auth_open_search(a);
    if (rc < 0)
        return rc;
    rc = ldap_auth_search(a);
    return rc < 0 ? ldap_auth_fail(a->request, c, rc) : 0;
}

/* A password is sent only once, so a pooled connection must first show that it works. */
static bool ldap_auth_can_bind(struct ldap_auth_attempt *a)
{
    if (!ldap_conn_is_alive(&a->pair->bind))
        return false;
    if (monoclock_ms() - a->pair->bound_ms < LDAP_AUTH_TRUSTED_MS ||
        ldap_conn_responds(&a->pair->bind, LDAP_AUTH_SILENCE_MS))
        return true;
    ldap_pool_close_siblings(a->request->auth->connections, a->pair);
    return false;
}

/* Sets the request's result and returns 0, or returns a negative error if there is no verdict.
 */
static int ldap_auth_bind(struct ldap_auth_attempt *a)
{
    struct ldap_auth_request *r = a->request;
    struct ldap_conn *c = &a->pair->bind;
    struct ldap_conn_config anonymous = a->source->connection;
    anonymous.bind_dn = "";
    int rc = ldap_auth_can_bind(a) ? 0 : ldap_conn_open(c, &anonymous, a->server);
    if (rc < 0)
        return ldap_auth_fail(r, c, rc);
    const uint64_t now_ms = monoclock_ms();
    if (now_ms >= r->deadline_ms || atomic_cell_get(&r->is_abandoned))
        return ERR_TIMEOUT;
    a->is_password_sent = true;
    rc = ldap_conn_bind(c, strbuf_span(&a->match.dn).ptr, r->password,
                        (uint32_t)(r->deadline_ms - now_ms));
    a->pair->bound_ms = monoclock_ms();
    if (rc == ERR_TIMEOUT)
        ldap_pool_close_siblings(r->auth->connections, a->pair);
    r->result = rc == 0            ? LDAP_AUTH_ACCEPTED
                : rc == ERR_DENIED ? LDAP_AUTH_REJECTED
                                   : LDAP_AUTH_UNAVAILABLE;
    if (rc != ERR_DENIED)
        return rc < 0 ? ldap_auth_fail(r, c, rc) : 0;
    log_info("ldap: bind rejected", LOG_STR("user_id", r->user_id),
             LOG_STR("reason", ldap_conn_rejection(c)));
    return 0;
}

/* Returns true if no further server of this directory may be asked. */
static bool ldap_auth_ask_server(struct ldap_auth_request *r, const struct ldap_source *source,
                                 size_t server)
{
    const char *uri = source->connection.servers[server];
    /* The sync's manager may not be that of LDAP authentication. */
    CLEANUP(strbuf_done) struct strbuf key = {0};
    strbuf_printf(&key, "%s %s", source->directory->uuid, source->connection.bind_dn);
    struct ldap_auth_attempt a = {
        .request = r,
        .source = source,
        .server = server,
        .pair = ldap_pool_take(r->auth->connections, r->version, key.data, uri)};
    a.pair->search.cancel = a.pair->bind.cancel = &r->auth->is_closing;
    int rc = ldap_auth_find(&a);
    if (rc == 0) {
        /* Another LDAP ID means that the user ID now belongs to a different person. */
        const bool is_other = (source->is_own_server || r->others) &&
                              !span_is(strbuf_span(&a.match.id), r->ldap_id);
        r->is_absent = a.match.count == 0 || (a.match.count == 1 && is_other);
        if (a.match.count != 1 || is_other)
            r->result = LDAP_AUTH_REJECTED;
        else if (a.match.is_expired)
            r->result = LDAP_AUTH_EXPIRED;
        else if (r->mode != LDAP_AUTH_BIND)
            r->result = r->login_ms && a.match.password_ms > r->login_ms ? LDAP_AUTH_OUTDATED
                                                                         : LDAP_AUTH_ACCEPTED;
        else
            rc = ldap_auth_bind(&a);
    }
    if (rc == 0)
        atomic_cell_set(ldap_auth_retry_time(r, uri), 0);
    ldap_auth_match_done(&a.match);
    ldap_pool_put(r->auth->connections, a.pair, r->job.home);
    return rc == 0 || a.is_password_sent;
}

/* Tries the servers whose bits are set, in their order; true once one has answered. */
static bool ldap_auth_ask_servers(struct ldap_auth_request *r, const struct ldap_source *source,
                                  unsigned servers)
{
    for (size_t i = 0; servers >> i && !atomic_cell_get(&r->is_abandoned); i++)
        if ((servers >> i & 1U) && ldap_auth_ask_server(r, source, i))
            return true;
    return false;
}

/* Returns whether a server has answered. */
static bool ldap_auth_ask_directory(struct ldap_auth_request *r,
                                    const struct ldap_source *source)
{
    unsigned healthy = 0, failed = 0;
    for (size_t i = 0; i < source->connection.server_count; i++) {
        struct atomic_cell *retry_ms = ldap_auth_retry_time(r, source->connection.servers[i]);
        *(atomic_cell_get(retry_ms) > monoclock_ms() ? &failed : &healthy) |= 1U << i;
    }
    /* A user who has left must not wait for the failed servers of unrelated directories. */
    bool is_answered = ldap_auth_ask_servers(r, source, healthy);
    if (is_answered || !failed || r->others)
        return is_answered;
    /* Limit the threads that retry failed servers, so that a hung directory cannot starve the
     * others. */
    if (atomic_cell_raise(&r->auth->probe_count, 1) <= LDAP_AUTH_PROBES_MAX)
        is_answered = ldap_auth_ask_servers(r, source, failed);
    atomic_cell_lower(&r->auth->probe_count, 1);
    return is_answered;
}

static void ldap_auth_work(struct pool_job *job)
{
    struct ldap_auth_request *r = CONTAINER_OF(job, struct ldap_auth_request, job);
    bool is_sure = true;
    if (!r->others)
        (void)ldap_auth_ask_directory(r, &r->source);
    for (size_t i = 0; r->others && i < r->other_count && r->is_absent; i++)
        is_sure &= ldap_auth_ask_directory(r, &r->others[i]);
    if (!is_sure && r->is_absent && r->mode != LDAP_AUTH_BIND)
        r->result = LDAP_AUTH_UNSURE;
    if (r->is_absent && r->is_empty) /* more likely a wrong filter than a leaver */
        r->result = LDAP_AUTH_UNAVAILABLE;
}

/* ---- On the caller's loop ------------------------------------------------------------- */

static void ldap_auth_release(struct message *message)
{
    struct ldap_auth_request *r = CONTAINER_OF(message, struct ldap_auth_request, job.done);
    rwlock_write(&r->lock);
    const bool is_last = --r->references == 0;
    rwlock_leave(&r->lock);
    if (!is_last)
        return;
    rwlock_done(&r->lock);
    arena_wipe(&r->arena);
    free(r);
}

void ldap_auth_cancel(struct ldap_auth_request *request)
{
    atomic_cell_set(&request->is_abandoned, 1);
    wheel_cancel(loop_wheel(request->job.home), &request->deadline);
    ldap_auth_release(&request->job.done);
}

static void ldap_auth_answer(struct ldap_auth_request *r, enum ldap_auth_result result)
{
    const ldap_auth_done_fn done = r->done;
    void *arg = r->arg;
    ldap_auth_cancel(r);
    done(result, arg);
}

static void ldap_auth_expire(struct wheel_timer *timer, void *arg)
{
    struct ldap_auth_request *r = arg;
    (void)timer;
    /* With `others`, the user's own directory has said that the entry is gone. */
    ldap_auth_answer(r, r->others && r->mode != LDAP_AUTH_BIND ? LDAP_AUTH_UNSURE
                                                               : LDAP_AUTH_UNAVAILABLE);
}

static void ldap_auth_deliver(struct message *message, void *owner)
{
    struct ldap_auth_request *r = CONTAINER_OF(message, struct ldap_auth_request, job.done);
    (void)owner;
    if (atomic_cell_get(&r->is_abandoned)) {
        ldap_auth_release(message);
        return;
    }
    if (r->is_absent && !r->others) {
        r->other_count = ldap_source_load_others(
            r->view, &r->source, r->mode != LDAP_AUTH_LOOKUP, &r->arena, &r->others);
        if (r->other_count > 0 && pool_submit(r->auth->pool, &r->job) == 0)
            return;
    }
    r->references--; /* the job's; ldap_auth_answer() releases the caller's */
    ldap_auth_answer(r, r->result);
}

static struct ldap_auth_request *
ldap_auth_request_new(struct ldap_auth *auth, struct loop *loop,
                      const struct statedb_view *view, const struct ldap_auth_user *user,
                      enum ldap_auth_mode mode, ldap_auth_done_fn done, void *arg)
{
    const uint64_t limit_ms =
        mode == LDAP_AUTH_BIND ? LDAP_AUTH_DEADLINE_MS : LDAP_AUTH_LOOKUP_MS;
    struct ldap_auth_request *r = mem_zeroed(1, sizeof(*r));
    *r = (struct ldap_auth_request){
        .job = {.done = {.deliver = ldap_auth_deliver, .discard = ldap_auth_release},
                .work = ldap_auth_work,
                .home = loop},
        .auth = auth,
        .view = view,
        .version = ldap_source_version(view),
        .mode = mode,
        .deadline_ms = monoclock_ms() + limit_ms,
        .result = LDAP_AUTH_UNAVAILABLE,
        .done = done,
        .arg = arg,
        .deadline = {.expired = ldap_auth_expire, .arg = r},
        .references = 2};
    rwlock_init(&r->lock);
    r->user_id = arena_text(&r->arena, span_text(user->user_id));
    r->ldap_id = arena_text(&r->arena, span_text(user->ldap_id));
    loop_timer_after(loop, &r->deadline, limit_ms);
    const bool is_loaded =
        (mode == LDAP_AUTH_LOOKUP ? ldap_source_load : ldap_source_load_for_bind)(
            view, user->ldap_directory, &r->arena, &r->source);
    const bool has_binds =
        mode != LDAP_AUTH_LOOKUP || ldap_source_authentication(view, &r->arena);
    if (!is_loaded || (!has_binds && !r->source.is_sync_enabled))
        r->result = LDAP_AUTH_NOT_CONFIGURED;
    return r;
}

/* Asks the directory, unless the request has its result already. */
static struct ldap_auth_request *ldap_auth_start(struct ldap_auth_request *r)
{
    if (r->result != LDAP_AUTH_UNAVAILABLE || pool_submit(r->auth->pool, &r->job) < 0)
        loop_later(r->job.home, &r->job.done);
    return r;
}

struct ldap_auth_request *ldap_auth_check(struct ldap_auth *auth, struct loop *loop,
                                          const struct statedb_view *view,
                                          const struct ldap_auth_user *user,
                                          struct span password, ldap_auth_done_fn done,
                                          void *arg)
{
    struct ldap_auth_request *r =
        ldap_auth_request_new(auth, loop, view, user, LDAP_AUTH_BIND, done, arg);
    r->password = arena_copy(&r->arena, password);
    if (r->result != LDAP_AUTH_NOT_CONFIGURED &&
        (password.size == 0 || memchr(password.ptr, '\0', password.size)))
        r->result = LDAP_AUTH_REJECTED; /* a server may treat either as an anonymous bind */
    return ldap_auth_start(r);
}

struct ldap_auth_request *ldap_auth_probe(struct ldap_auth *auth, struct loop *loop,
                                          const struct statedb_view *view,
                                          const struct ldap_auth_user *user,
                                          ldap_auth_done_fn done, void *arg)
{
    return ldap_auth_start(
        ldap_auth_request_new(auth, loop, view, user, LDAP_AUTH_PROBE, done, arg));
}

struct ldap_auth_request *ldap_auth_lookup(struct ldap_auth *auth, struct loop *loop,
                                           const struct statedb_view *view,
                                           const struct ldap_auth_user *user, uint64_t login_ms,
                                           ldap_auth_done_fn done, void *arg)
{
    struct ldap_auth_request *r =
        ldap_auth_request_new(auth, loop, view, user, LDAP_AUTH_LOOKUP, done, arg);
    r->login_ms = login_ms;
    return ldap_auth_start(r);
}

int ldap_auth_new(struct ldap_auth **ret_auth)
{
    CLEANUP(mem_release) struct ldap_auth *auth = mem_zeroed(1, sizeof(*auth));
    ldap_conn_initialize();
    int rc = ldap_pool_new(&auth->connections);
    if (rc == 0)
        rc = pool_new(LDAP_AUTH_THREADS, LDAP_AUTH_QUEUE_MAX, &auth->pool);
    if (rc < 0) {
        ldap_pool_free(auth->connections);
        return rc;
    }
    rwlock_init(&auth->lock);
    *ret_auth = STEAL(auth);
    return 0;
}

void ldap_auth_free(struct ldap_auth *auth)
{
    if (!auth)
        return;
    atomic_cell_set(&auth->is_closing, 1);
    pool_free(auth->pool);
    ldap_pool_free(auth->connections);
    ldap_auth_end_pauses(auth);
    rwlock_done(&auth->lock);
    free(auth);
}

bool ldap_auth_is_enabled(const struct statedb_view *view, const char *ldap_directory)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    struct ldap_source source;
    return ldap_directory ? ldap_source_load_for_bind(view, ldap_directory, &arena, &source)
                          : ldap_source_authentication(view, &arena) != NULL;
}
