/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldapauth.h"

#include "base/event/loop.h"
#include "base/event/pool.h"
#include "base/event/rwlock.h"
#include "base/sys/log.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "cluster/services/ldap/ldapschema.h"

enum {
    LDAPAUTH_THREADS = 8,
    LDAPAUTH_QUEUE_MAX = 1024,
    LDAPAUTH_RETRY_MS = 60000, /* how long a failed server is tried last */
    LDAPAUTH_PROBES_MAX = 3,   /* threads that may wait for failed servers */
    LDAPAUTH_SERVER_SLOTS = 256,
};

struct ldapauth {
    struct pool *pool;
    struct atomic_cell is_closing;
    struct atomic_cell probe_count;
    struct atomic_cell retry_ms[LDAPAUTH_SERVER_SLOTS]; /* by URI hash; 0: healthy */
};

struct ldapauth_request {
    struct pool_job job; /* must stay first */
    struct ldapauth *auth;
    struct arena arena;
    struct ldapsource source;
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

/* Returns 1 if accepted, 0 if rejected, or a negative error if this server gave no verdict. */
static int ldapauth_ask_server(struct ldapauth_request *r, struct ldapconn *c, size_t server)
{
    struct ldapschema schema = {0};
    int rc = ldapconn_open(c, &r->source.connection, server);
    if (rc == 0)
        rc = ldapschema_resolve(c, &r->source, &schema);
    if (rc < 0)
        return rc;
    CLEANUP(strbuf_done) struct strbuf filter = {0};
    strbuf_printf(&filter, "(&%s(%s=", schema.user_filter,
                  schema.attributes[LDAPSCHEMA_USER_ID]);
    ldapconn_escape(&filter, span_text(r->user_id));
    strbuf_add_text(&filter, "))");
    CLEANUP(ldapauth_match_done) struct ldapauth_match match = {.schema = &schema};
    struct ldapconn_search search = {.base = r->source.search_base,
                                     .scope = LDAP_SCOPE_SUBTREE,
                                     .filter = filter.data,
                                     .attributes = (const char *[]){schema.id_attribute, NULL},
                                     .entry = ldapauth_add_match,
                                     .arg = &match};
    rc = ldapconn_search(c, &search);
    if (rc < 0 && rc != ERR_EXISTS)
        return rc;
    /* Another LDAP ID means that the user ID now belongs to a different person. */
    if (match.count != 1 ||
        (r->source.is_own_server && !span_is(strbuf_span(&match.id), r->ldap_id)))
        return 0;
    rc = ldapconn_bind(c, strbuf_span(&match.dn).ptr, r->password);
    if (rc == ERR_DENIED)
        return 0;
    return rc < 0 ? rc : 1;
}

static struct atomic_cell *ldapauth_retry_time(const struct ldapauth_request *r, size_t server)
{
    const uint64_t hash = hashmap_hash(span_text(r->source.connection.servers[server]));
    return &r->auth->retry_ms[hash % LDAPAUTH_SERVER_SLOTS];
}

/* Tries the servers whose bits are set, in their order; true once one has answered. */
static bool ldapauth_ask_servers(struct ldapauth_request *r, unsigned servers)
{
    CLEANUP(ldapconn_done)
    struct ldapconn c = {.cancel = &r->auth->is_closing, .timeout_ms = LDAPCONN_CONNECT_MS};
    for (size_t i = 0; servers >> i && !atomic_cell_get(&r->is_abandoned); i++) {
        if (!(servers >> i & 1U))
            continue;
        const int rc = ldapauth_ask_server(r, &c, i);
        struct atomic_cell *retry_ms = ldapauth_retry_time(r, i);
        if (rc >= 0) {
            atomic_cell_set(retry_ms, 0);
            r->result = rc ? LDAPAUTH_ACCEPTED : LDAPAUTH_REJECTED;
            return true;
        }
        if (atomic_cell_get(retry_ms) > monoclock_ms() || rc == ERR_CLOSED)
            continue;
        atomic_cell_set(retry_ms, monoclock_ms() + LDAPAUTH_RETRY_MS);
        log_warn("ldap: server unavailable for authentication",
                 LOG_SPAN("error", strbuf_span(&c.error)));
    }
    return false;
}

static void ldapauth_work(struct pool_job *job)
{
    struct ldapauth_request *r = (struct ldapauth_request *)job;
    unsigned healthy = 0, failed = 0;
    for (size_t i = 0; i < r->source.connection.server_count; i++)
        *(atomic_cell_get(ldapauth_retry_time(r, i)) > monoclock_ms() ? &failed : &healthy) |=
            1U << i;
    if (ldapauth_ask_servers(r, healthy) || !failed)
        return;
    /* Limit the threads that retry failed servers, so that a hung directory cannot starve the
     * others. */
    if (atomic_cell_raise(&r->auth->probe_count, 1) <= LDAPAUTH_PROBES_MAX)
        (void)ldapauth_ask_servers(r, failed);
    atomic_cell_lower(&r->auth->probe_count, 1);
}

/* ---- On the caller's loop ------------------------------------------------------------- */

static void ldapauth_release(struct message *message)
{
    struct ldapauth_request *r = (struct ldapauth_request *)message;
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
    struct ldapauth_request *r = (struct ldapauth_request *)message;
    (void)owner;
    if (atomic_cell_get(&r->is_abandoned)) {
        ldapauth_release(message);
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
    const int rc = pool_new(LDAPAUTH_THREADS, LDAPAUTH_QUEUE_MAX, &auth->pool);
    if (rc == 0)
        *ret_auth = STEAL(auth);
    return rc;
}

void ldapauth_free(struct ldapauth *auth)
{
    if (!auth)
        return;
    atomic_cell_set(&auth->is_closing, 1);
    pool_free(auth->pool);
    free(auth);
}

bool ldapauth_is_enabled(const struct statedb_view *view, const char *ldap_directory)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    struct ldapsource source;
    return ldap_directory ? ldapsource_load_for_bind(view, ldap_directory, &arena, &source)
                          : ldapsource_authentication(view, &arena) != NULL;
}
