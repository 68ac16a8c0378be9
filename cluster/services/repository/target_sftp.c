/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/repository/target_sftp.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/services/repository/sftp_packet.h"
#include "cluster/services/repository/ssh_conn.h"

#define FINGERPRINT_PREFIX "SHA256:"
#define SFTP_FSYNC         "fsync@openssh.com"

enum {
    SFTP_FINGERPRINT_SIZE = 50, /* the prefix and 43 digits of Base64 */
    SFTP_SILENCE_MS = 30000,
    SFTP_STALL_MS = 120000, /* on the new connection: the server itself may be slow */
    SFTP_VERSION = 3,
    SFTP_CHUNK_SIZE = 32 << 10, /* every server must accept it */
    SFTP_WINDOW_CHUNKS = 64,
    SFTP_WINDOW_SIZE = SFTP_WINDOW_CHUNKS * SFTP_CHUNK_SIZE,
    SFTP_RESPONSE_MAX = 1 << 20,
    SFTP_LISTING_MAX = 1 << 30, /* bytes */
    SFTP_FULL_SIZE = 4 << 20,   /* with fewer bytes free, a failed write counts as "full" */
};

enum { SFTP_OK, SFTP_EOF, SFTP_NO_SUCH_FILE, SFTP_DENIED, SFTP_FAILURE, SFTP_UNSUPPORTED = 8 };
enum { SFTP_OPEN_READ = 1, SFTP_OPEN_WRITE = 2, SFTP_OPEN_CREATE = 8, SFTP_OPEN_TRUNCATE = 16 };

struct sftp {
    struct ssh_conn *conn; /* NULL: none */
    uint32_t silence_ms;
    bool can_sync;      /* the server offers SFTP_FSYNC */
    uint32_t read_size; /* lowered for a server that answers with less */
    char response[SFTP_RESPONSE_MAX];
    char window[SFTP_WINDOW_SIZE];
};

/* One call of target_ops. */
struct sftp_call {
    struct target *target;
    struct sftp *sftp;
    const char *verb, *path, *new_path;
    bool is_repeated;              /* the step may have had its effect already */
    struct strbuf request, handle; /* an empty handle: the file is not open */
    struct sftp_packet_cursor response;
    uint64_t id, status; /* of the response */
    uint64_t offset;     /* of the window in the file */
    size_t size;         /* of the window */
    bool is_last;        /* the file ends with the window */
    struct strbuf listing;
};

bool target_sftp_is_fingerprint(const char *text)
{
    static const char digits[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    const size_t prefix = strlen(FINGERPRINT_PREFIX);
    return strlen(text) == SFTP_FINGERPRINT_SIZE &&
           strncmp(text, FINGERPRINT_PREFIX, prefix) == 0 &&
           strspn(text + prefix, digits) == SFTP_FINGERPRINT_SIZE - prefix;
}

/* ---- Requests ---------------------------------------------------------------------------- */

static struct sftp_call sftp_call_of(struct target *t, const char *verb, const char *path)
{
    return (struct sftp_call){.target = t, .sftp = t->state, .verb = verb, .path = path};
}

static void sftp_call_done(struct sftp_call *c)
{
    if (c->handle.size > 0) /* closes the file of a failed call */
        ssh_conn_close(STEAL(c->sftp->conn));
    strbuf_done(&c->request);
    strbuf_done(&c->handle);
    strbuf_done(&c->listing);
}

static int sftp_fail(const struct sftp_call *c, int rc, const char *why)
{
    const char *location = c->target->config.location;
    return target_fail(c->target, rc, NULL, "cannot %s %.*s/%s: %s", c->verb,
                       target_name_size(location), location, c->path, why);
}

static int sftp_fail_protocol(const struct sftp_call *c)
{
    ssh_conn_close(STEAL(c->sftp->conn));
    return sftp_fail(c, ERR_STORAGE, "the server's response is malformed or too large");
}

static void sftp_begin(struct sftp_call *c, enum sftp_packet_type type, uint32_t id)
{
    strbuf_clear(&c->request);
    sftp_packet_add_number(&c->request, 0, 4); /* sftp_send() sets the length */
    sftp_packet_add_number(&c->request, type, 1);
    sftp_packet_add_number(&c->request, id, 4);
}

static void sftp_add_path(struct sftp_call *c, struct span path)
{
    CLEANUP(strbuf_done) struct strbuf full = {0};
    const struct span root = c->target->location.path;
    if (span_is(root, "/~") || span_has_prefix(root, SPAN("/~/")))
        strbuf_printf(&full, ".%.*s/%.*s", SPAN_ARG(span_from(root, 2)), SPAN_ARG(path));
    else
        strbuf_printf(&full, "%.*s/%.*s", SPAN_ARG(root), SPAN_ARG(path));
    sftp_packet_add_string(&c->request, strbuf_span(&full));
}

static void sftp_add_permissions(struct sftp_call *c, uint32_t mode)
{
    sftp_packet_add_number(&c->request, SFTP_PACKET_HAS_PERMISSIONS, 4);
    sftp_packet_add_number(&c->request, mode, 4);
}

static int sftp_send(struct sftp_call *c)
{
    for (size_t i = 0; i < 4; i++)
        c->request.data[i] = (char)((c->request.size - 4) >> (8 * (3 - i)));
    return ssh_conn_write(c->sftp->conn, strbuf_span(&c->request), c->sftp->silence_ms);
}

/* Returns 0 for the wanted type, SFTP_EOF in place of data or names, or an error. */
static int sftp_receive(struct sftp_call *c, enum sftp_packet_type wanted)
{
    struct sftp *s = c->sftp;
    c->status = SFTP_OK;
    int rc = ssh_conn_read(s->conn, s->response, 4, s->silence_ms);
    if (rc < 0)
        return rc;
    c->response = (struct sftp_packet_cursor){.rest = span_of(s->response, 4)};
    const uint64_t size = sftp_packet_take_number(&c->response, 4);
    if (size > SFTP_RESPONSE_MAX)
        return sftp_fail_protocol(c);
    rc = ssh_conn_read(s->conn, s->response, size, s->silence_ms);
    if (rc < 0)
        return rc;
    c->response.rest = span_of(s->response, size);
    const uint64_t type = sftp_packet_take_number(&c->response, 1);
    c->id = sftp_packet_take_number(&c->response, 4);
    if (type == SFTP_PACKET_STATUS)
        c->status = sftp_packet_take_number(&c->response, 4);
    if (c->status == SFTP_OK)
        return type == wanted && !c->response.is_short ? 0 : sftp_fail_protocol(c);
    if (c->status == SFTP_EOF && (wanted == SFTP_PACKET_DATA || wanted == SFTP_PACKET_NAME))
        return SFTP_EOF;
    if (c->status == SFTP_NO_SUCH_FILE)
        return sftp_fail(c, ERR_NOT_FOUND, "No such file or directory");
    return sftp_fail(c, ERR_STORAGE,
                     c->status == SFTP_DENIED ? "Permission denied"
                                              : "the server reports a failure");
}

static int sftp_exchange(struct sftp_call *c, enum sftp_packet_type wanted)
{
    const int rc = sftp_send(c);
    return rc < 0 ? rc : sftp_receive(c, wanted);
}

static int sftp_connect(struct sftp_call *c)
{
    strbuf_clear(&c->handle);
    int rc = ssh_conn_open(c->target, &c->sftp->conn);
    if (rc < 0)
        return rc;
    sftp_begin(c, SFTP_PACKET_INIT, SFTP_VERSION);
    rc = sftp_exchange(c, SFTP_PACKET_VERSION);
    c->sftp->can_sync = false;
    while (rc == 0 && c->response.rest.size > 0 && !c->response.is_short) {
        const struct span extension = sftp_packet_take_string(&c->response);
        const struct span version = sftp_packet_take_string(&c->response);
        c->sftp->can_sync |= span_is(extension, SFTP_FSYNC) && span_is(version, "1");
    }
    return rc;
}

/* Runs a step. After a failure the connection is dropped, unless the step has read every
 * response. */
static int sftp_run(struct sftp_call *c, int (*step)(struct sftp_call *c))
{
    struct sftp *s = c->sftp;
    for (c->is_repeated = false;; c->is_repeated = true) {
        s->silence_ms = c->is_repeated ? SFTP_STALL_MS : SFTP_SILENCE_MS;
        int rc = s->conn ? 0 : sftp_connect(c);
        if (rc == 0)
            rc = step(c);
        else
            ssh_conn_close(STEAL(s->conn));
        if (rc == ERR_TIMEOUT || (rc < 0 && c->handle.size > 0)) {
            ssh_conn_close(STEAL(s->conn));
            strbuf_clear(&c->handle);
        }
        if (rc != ERR_TIMEOUT || c->is_repeated)
            return rc == ERR_TIMEOUT ? ERR_STORAGE : rc;
    }
}

/* ---- Files ------------------------------------------------------------------------------- */

/* flags 0: a folder. */
static int sftp_open_handle(struct sftp_call *c, uint32_t flags)
{
    sftp_begin(c, flags ? SFTP_PACKET_OPEN : SFTP_PACKET_OPENDIR, 0);
    sftp_add_path(c, span_text(c->path));
    if (flags)
        sftp_packet_add_number(&c->request, flags, 4);
    if (flags & SFTP_OPEN_CREATE)
        sftp_add_permissions(c, 0600);
    else if (flags)
        sftp_packet_add_number(&c->request, 0, 4);
    const int rc = sftp_exchange(c, SFTP_PACKET_HANDLE);
    if (rc == 0) /* with its length, as requests need it */
        sftp_packet_add_string(&c->handle, sftp_packet_take_string(&c->response));
    return rc;
}

static void sftp_begin_on_handle(struct sftp_call *c, enum sftp_packet_type type, size_t id)
{
    sftp_begin(c, type, (uint32_t)id);
    strbuf_add(&c->request, strbuf_span(&c->handle));
}

static int sftp_close_handle(struct sftp_call *c)
{
    sftp_begin_on_handle(c, SFTP_PACKET_CLOSE, 0);
    strbuf_clear(&c->handle);
    return sftp_exchange(c, SFTP_PACKET_STATUS);
}

static int sftp_sync_handle(struct sftp_call *c)
{
    sftp_begin(c, SFTP_PACKET_EXTENDED, 0);
    sftp_packet_add_string(&c->request, SPAN(SFTP_FSYNC));
    strbuf_add(&c->request, strbuf_span(&c->handle));
    c->sftp->silence_ms = SFTP_STALL_MS; /* the server may have much to write */
    const int rc = sftp_exchange(c, SFTP_PACKET_STATUS);
    return c->status == SFTP_UNSUPPORTED ? 0 : rc;
}

/* Makes the names in the folder that holds a path durable. OpenSSH opens a folder like a file;
 * other servers may refuse that. */
static int sftp_sync_parent(struct sftp_call *c, struct span path)
{
    if (!c->sftp->can_sync)
        return 0;
    while (path.size > 0 && path.ptr[path.size - 1] != '/')
        path.size--;
    sftp_begin(c, SFTP_PACKET_OPEN, 0);
    sftp_add_path(c, path);
    sftp_packet_add_number(&c->request, SFTP_OPEN_READ, 4);
    sftp_packet_add_number(&c->request, 0, 4);
    int rc = sftp_exchange(c, SFTP_PACKET_HANDLE);
    if (rc < 0)
        return c->status == SFTP_OK ? rc : 0;
    sftp_packet_add_string(&c->handle, sftp_packet_take_string(&c->response));
    rc = sftp_sync_handle(c);
    return rc < 0 && c->status == SFTP_OK ? rc : sftp_close_handle(c);
}

/* Creates the file and the folders above it. */
static int sftp_create(struct sftp_call *c)
{
    const uint32_t flags = SFTP_OPEN_WRITE | SFTP_OPEN_CREATE | SFTP_OPEN_TRUNCATE;
    const int rc = sftp_open_handle(c, flags);
    if (rc != ERR_NOT_FOUND)
        return rc;
    for (const char *end = strchr(c->path, '/'); end; end = strchr(end + 1, '/')) {
        const struct span folder = span_of(c->path, (size_t)(end - c->path));
        sftp_begin(c, SFTP_PACKET_MKDIR, 0);
        sftp_add_path(c, folder);
        sftp_add_permissions(c, 0700);
        int made = sftp_exchange(c, SFTP_PACKET_STATUS);
        if (made == 0)
            made = sftp_sync_parent(c, folder);
        if (made < 0 && c->status == SFTP_OK) /* a refusal may mean that it exists */
            return made;
    }
    const uint64_t status = c->status;
    const int opened = sftp_open_handle(c, flags);
    if (opened != ERR_NOT_FOUND)
        return opened;
    c->status = status;
    return sftp_fail(c, ERR_STORAGE,
                     status == SFTP_DENIED ? "Permission denied" : "its folder cannot be made");
}

static int sftp_write_window(struct sftp_call *c)
{
    const struct span window = span_of(c->sftp->window, c->size);
    size_t count = 0;
    int rc = 0;
    if (c->handle.size == 0)
        rc = c->offset ? sftp_open_handle(c, SFTP_OPEN_WRITE) : sftp_create(c);
    for (size_t at = 0; rc == 0 && at < c->size; at += SFTP_CHUNK_SIZE) {
        sftp_begin_on_handle(c, SFTP_PACKET_WRITE, count++);
        sftp_packet_add_number(&c->request, c->offset + at, 8);
        sftp_packet_add_string(&c->request, span_first(span_from(window, at), SFTP_CHUNK_SIZE));
        rc = sftp_send(c);
    }
    while (rc == 0 && count-- > 0)
        rc = sftp_receive(c, SFTP_PACKET_STATUS);
    if (rc == 0 && c->is_last && c->sftp->can_sync)
        rc = sftp_sync_handle(c);
    return rc == 0 && c->is_last ? sftp_close_handle(c) : rc;
}

/* SFTP version 3 has no status for a full disk, so this asks with OpenSSH's statvfs. Returns 1
 * if it is full. */
static int sftp_is_full(struct sftp_call *c)
{
    uint64_t fields[5]; /* f_bsize, f_frsize, f_blocks, f_bfree, f_bavail */
    sftp_begin(c, SFTP_PACKET_EXTENDED, 0);
    sftp_packet_add_string(&c->request, SPAN("statvfs@openssh.com"));
    sftp_add_path(c, SPAN(""));
    const int rc = sftp_exchange(c, SFTP_PACKET_EXTENDED_REPLY);
    for (size_t i = 0; i < COUNT_OF(fields); i++)
        fields[i] = sftp_packet_take_number(&c->response, 8);
    return rc < 0 ? rc : !c->response.is_short && fields[1] * fields[4] < SFTP_FULL_SIZE;
}

static int sftp_explain_failed_write(struct sftp_call *c)
{
    struct target *t = c->target;
    CLEANUP(mem_release) char *error = mem_text(t->error, strlen(t->error));
    if (sftp_run(c, sftp_is_full) == 1)
        return target_fail(t, ERR_NO_SPACE, "free up space there, or keep fewer backups",
                           "the target is full: %s", error);
    return target_fail(t, ERR_STORAGE, "check the user's quota on the server", "%s", error);
}

static int sftp_put(struct target *t, const char *path, target_source_fn source, void *arg)
{
    CLEANUP(sftp_call_done) struct sftp_call c = sftp_call_of(t, "write", path);
    struct span pending = SPAN("");
    while (!c.is_last) {
        int rc = pending.size ? 0 : source(&pending, arg);
        if (rc < 0)
            return rc;
        const struct span next = span_first(pending, SFTP_WINDOW_SIZE - c.size);
        c.is_last = next.size == 0;
        if (!c.is_last) {
            memcpy(c.sftp->window + c.size, next.ptr, next.size);
            c.size += next.size;
            pending = span_from(pending, next.size);
        }
        if (!c.is_last && c.size < SFTP_WINDOW_SIZE)
            continue;
        rc = sftp_run(&c, sftp_write_window);
        if (rc < 0)
            return c.status >= SFTP_FAILURE ? sftp_explain_failed_write(&c) : rc;
        c.offset += c.size;
        c.size = 0;
    }
    return 0;
}

/* Responses may come in any order, and with fewer bytes than were asked for. The window ends
 * at the first such gap. */
static int sftp_read_window(struct sftp_call *c)
{
    const size_t chunk = c->sftp->read_size;
    size_t sizes[SFTP_WINDOW_CHUNKS] = {0}, n = 0;
    uint64_t answered = 0;
    int rc = c->handle.size ? 0 : sftp_open_handle(c, SFTP_OPEN_READ);
    for (size_t i = 0; rc == 0 && i < SFTP_WINDOW_CHUNKS; i++) {
        sftp_begin_on_handle(c, SFTP_PACKET_READ, i);
        sftp_packet_add_number(&c->request, c->offset + i * chunk, 8);
        sftp_packet_add_number(&c->request, chunk, 4);
        rc = sftp_send(c);
    }
    while (rc >= 0 && answered != UINT64_MAX) {
        rc = sftp_receive(c, SFTP_PACKET_DATA);
        if (rc < 0)
            break;
        const struct span data = rc == 0 ? sftp_packet_take_string(&c->response) : SPAN("");
        if (c->id >= SFTP_WINDOW_CHUNKS || answered >> c->id & 1U || data.size > chunk ||
            (rc == 0 && data.size == 0))
            return sftp_fail_protocol(c);
        answered |= UINT64_C(1) << c->id;
        sizes[c->id] = data.size;
        memcpy(c->sftp->window + c->id * chunk, data.ptr, data.size);
    }
    if (rc < 0)
        return rc;
    while (n + 1 < SFTP_WINDOW_CHUNKS && sizes[n] == chunk)
        n++;
    if (sizes[n] && n + 1 < SFTP_WINDOW_CHUNKS && sizes[n + 1])
        c->sftp->read_size = (uint32_t)sizes[n];
    c->size = n * chunk + sizes[n];
    c->is_last = sizes[n] == 0;
    return c->is_last ? sftp_close_handle(c) : 0;
}

static int sftp_get(struct target *t, const char *path, target_sink_fn sink, void *arg)
{
    CLEANUP(sftp_call_done) struct sftp_call c = sftp_call_of(t, "read", path);
    int rc = 0;
    for (; rc >= 0 && !c.is_last; c.offset += c.size) {
        rc = sftp_run(&c, sftp_read_window);
        if (rc == 0 && c.size > 0)
            rc = sink(span_of(c.sftp->window, c.size), arg);
    }
    return MIN(rc, 0);
}

static int sftp_rename_step(struct sftp_call *c)
{
    sftp_begin(c, SFTP_PACKET_RENAME, 0);
    sftp_add_path(c, span_text(c->path));
    sftp_add_path(c, span_text(c->new_path));
    int rc = sftp_exchange(c, SFTP_PACKET_STATUS);
    if (rc == ERR_NOT_FOUND && c->is_repeated) {
        sftp_begin(c, SFTP_PACKET_STAT, 0);
        sftp_add_path(c, span_text(c->new_path));
        rc = sftp_exchange(c, SFTP_PACKET_ATTRS);
    }
    return rc < 0 ? rc : sftp_sync_parent(c, span_text(c->new_path));
}

static int sftp_rename(struct target *t, const char *from, const char *to)
{
    CLEANUP(sftp_call_done) struct sftp_call c = sftp_call_of(t, "rename", from);
    c.new_path = to;
    return sftp_run(&c, sftp_rename_step);
}

static int sftp_remove_step(struct sftp_call *c)
{
    sftp_begin(c, SFTP_PACKET_REMOVE, 0);
    sftp_add_path(c, span_text(c->path));
    const int rc = sftp_exchange(c, SFTP_PACKET_STATUS);
    return rc == ERR_NOT_FOUND && c->is_repeated ? 0 : rc;
}

static int sftp_remove(struct target *t, const char *path)
{
    CLEANUP(sftp_call_done) struct sftp_call c = sftp_call_of(t, "delete", path);
    return sftp_run(&c, sftp_remove_step);
}

/* ---- Listings ---------------------------------------------------------------------------- */

/* Collects all names and sizes first, so that a repetition reports none twice. */
static int sftp_list_step(struct sftp_call *c)
{
    size_t received = 0;
    int rc = sftp_open_handle(c, 0);
    strbuf_clear(&c->listing);
    while (rc == 0) {
        sftp_begin_on_handle(c, SFTP_PACKET_READDIR, 0);
        rc = sftp_exchange(c, SFTP_PACKET_NAME);
        if (rc != 0)
            break;
        received += c->response.rest.size;
        for (uint64_t n = sftp_packet_take_number(&c->response, 4);
             n > 0 && !c->response.is_short; n--) {
            uint64_t size = 0;
            sftp_packet_add_string(&c->listing, sftp_packet_take_entry(&c->response, &size));
            sftp_packet_add_number(&c->listing, size, 8);
        }
        if (c->response.is_short || received > SFTP_LISTING_MAX)
            return sftp_fail_protocol(c);
    }
    return rc < 0 ? rc : sftp_close_handle(c);
}

static int sftp_list(struct target *t, const char *path, target_entry_fn each, void *arg)
{
    CLEANUP(sftp_call_done) struct sftp_call c = sftp_call_of(t, "read", path);
    int rc = sftp_run(&c, sftp_list_step);
    struct sftp_packet_cursor entries = {.rest = strbuf_span(&c.listing)};
    while (rc == 0 && entries.rest.size > 0) {
        const struct span name = sftp_packet_take_string(&entries);
        const uint64_t size = sftp_packet_take_number(&entries, 8);
        if (name.size > 0 && name.ptr[0] != '.')
            rc = each(name, size, arg);
    }
    return MIN(rc, 0);
}

/* ---- Lifecycle --------------------------------------------------------------------------- */

static void sftp_close(struct target *t)
{
    struct sftp *s = t->state;
    ssh_conn_close(s->conn);
    free(s);
}

int target_sftp_open(struct target *t)
{
    static const struct target_ops ops = {.put = sftp_put,
                                          .get = sftp_get,
                                          .list = sftp_list,
                                          .rename = sftp_rename,
                                          .remove = sftp_remove,
                                          .close = sftp_close};
    if (!t->config.password[0] && !t->config.private_key[0])
        return target_fail(t, ERR_STORAGE, NULL,
                           "an SFTP target needs a password or a private key");
    struct sftp *s = mem_zeroed(1, sizeof(*s));
    s->read_size = SFTP_CHUNK_SIZE;
    t->ops = &ops;
    t->state = s;
    return 0;
}
