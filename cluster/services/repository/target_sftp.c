/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/repository/target_sftp.h"

#include <ctype.h>
#include <curl/curl.h>
#include <dlfcn.h>
#include <errno.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/sys/monoclock.h"
#include "base/util/base64.h"
#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/mem.h"

#define FINGERPRINT_PREFIX "SHA256:"

enum {
    SFTP_FINGERPRINT_SIZE = 50, /* the prefix and 43 digits of Base64 */
    SFTP_CONNECT_S = 20,
    SFTP_STALL_MS = 120000, /* libcurl's own limit covers only the data of a transfer */
    SFTP_BUFFER_SIZE = 512 << 10,
    SFTP_LINE_MAX = 4096,
    SFTP_FULL_SIZE = 4 << 20, /* with fewer bytes free, a failed write counts as "full" */
};

/* libcurl is loaded on use, because linking it would nearly double the time that presencectl
 * takes to start. */
#define CURL_LIBRARY "libcurl.so.4"
struct sftp_library {
    CURLcode (*global_init)(long flags);
    CURL *(*easy_init)(void);
    CURLcode (*easy_setopt)(CURL *easy, CURLoption option, ...);
    CURLcode (*easy_perform)(CURL *easy);
    const char *(*easy_strerror)(CURLcode code);
    void (*easy_cleanup)(CURL *easy);
    struct curl_slist *(*slist_append)(struct curl_slist *list, const char *text);
    void (*slist_free_all)(struct curl_slist *list);
};

struct sftp {
    struct sftp_library curl;
    CURL *easy;
    int key_fd; /* libcurl reads a private key only from a file; this one is in memory */
    char refused_key[SFTP_FINGERPRINT_SIZE + 1];
    char error[CURL_ERROR_SIZE];
};

/* One transfer's callbacks. */
struct sftp_stream {
    const struct target *target;
    uint64_t active_ms; /* the server has been silent since then */
    bool is_stalled;
    target_source_fn source;
    target_sink_fn sink;
    void *arg;
    struct span pending; /* from the source, not sent yet */
    int rc;
};

/* ---- Loading libcurl --------------------------------------------------------------------- */

static bool sftp_load_curl(struct sftp_library *curl)
{
    const struct {
        const char *name;
        void *pointer;
    } functions[] = {
        {"curl_global_init", &curl->global_init},
        {"curl_easy_init", &curl->easy_init},
        {"curl_easy_setopt", &curl->easy_setopt},
        {"curl_easy_perform", &curl->easy_perform},
        {"curl_easy_strerror", &curl->easy_strerror},
        {"curl_easy_cleanup", &curl->easy_cleanup},
        {"curl_slist_append", &curl->slist_append},
        {"curl_slist_free_all", &curl->slist_free_all},
    };
    void *library = dlopen(CURL_LIBRARY, RTLD_NOW); /* never unloaded */
    for (size_t i = 0; i < COUNT_OF(functions); i++) {
        void *function = library ? dlsym(library, functions[i].name) : NULL;
        if (!function)
            return false;
        memcpy(functions[i].pointer, &function, sizeof(function));
    }
    return curl->global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
}

/* ---- Host keys --------------------------------------------------------------------------- */

bool target_sftp_is_fingerprint(const char *text)
{
    static const char digits[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    const size_t prefix = strlen(FINGERPRINT_PREFIX);
    return strlen(text) == SFTP_FINGERPRINT_SIZE &&
           strncmp(text, FINGERPRINT_PREFIX, prefix) == 0 &&
           strspn(text + prefix, digits) == SFTP_FINGERPRINT_SIZE - prefix;
}

static int sftp_check_host_key(void *arg, int type, const char *key, size_t size)
{
    const struct target *t = arg;
    struct sftp *s = t->state;
    uint8_t digest[SHA256_DIGEST_LENGTH];
    CLEANUP(strbuf_done) struct strbuf text = {0};
    (void)type;
    (void)SHA256((const uint8_t *)key, size, digest);
    strbuf_add_text(&text, FINGERPRINT_PREFIX);
    base64_encode(&text, span_of(digest, sizeof(digest)));
    text.data[SFTP_FINGERPRINT_SIZE] = '\0'; /* without the padding */
    for (size_t i = 0; i < t->config.host_key_count; i++)
        if (strcmp(t->config.host_keys[i], text.data) == 0)
            return CURLKHMATCH_OK;
    memcpy(s->refused_key, text.data, sizeof(s->refused_key));
    return CURLKHMATCH_MISMATCH;
}

/* ---- Requests ---------------------------------------------------------------------------- */

static size_t sftp_read(char *buffer, size_t one, size_t capacity, void *arg)
{
    struct sftp_stream *stream = arg;
    (void)one;
    if (stream->pending.size == 0)
        stream->rc = stream->source(&stream->pending, stream->arg);
    stream->active_ms = monoclock_ms();
    if (stream->rc < 0)
        return CURL_READFUNC_ABORT;
    const struct span next = span_first(stream->pending, capacity);
    if (next.size == 0)
        return 0;
    memcpy(buffer, next.ptr, next.size);
    stream->pending = span_from(stream->pending, next.size);
    return next.size;
}

static size_t sftp_write(char *bytes, size_t one, size_t size, void *arg)
{
    struct sftp_stream *stream = arg;
    (void)one;
    if (stream->sink && stream->rc == 0)
        stream->rc = stream->sink(span_of(bytes, size), stream->arg);
    stream->active_ms = monoclock_ms();
    return stream->rc < 0 ? CURL_WRITEFUNC_ERROR : size;
}

static int sftp_poll(void *arg, curl_off_t a, curl_off_t b, curl_off_t c, curl_off_t d)
{
    struct sftp_stream *stream = arg;
    (void)a, (void)b, (void)c, (void)d;
    if (!stream)
        return 0;
    const struct target_config *config = &stream->target->config;
    stream->is_stalled = monoclock_ms() - stream->active_ms > SFTP_STALL_MS;
    return stream->is_stalled || (config->is_cancelled && config->is_cancelled(config->arg));
}

static int sftp_fail(struct target *t, CURLcode code, const char *verb, const char *path)
{
    const struct sftp *s = t->state;
    const struct span server = t->location.server;
    const char *why = s->error[0] ? s->error : s->curl.easy_strerror(code);
    if (s->refused_key[0])
        return target_fail(t, ERR_STORAGE,
                           "compare it with `ssh-keygen -lf` of the server's host keys, then "
                           "give it with --host-key",
                           "the host key of %.*s %s: its fingerprint is %s", SPAN_ARG(server),
                           t->config.host_key_count ? "has changed" : "is unknown",
                           s->refused_key);
    switch (code) {
    case CURLE_LOGIN_DENIED:
        return target_fail(t, ERR_STORAGE, "check the password, or the Ed25519 or ECDSA key",
                           "the SFTP server %.*s refused the login of %.*s", SPAN_ARG(server),
                           SPAN_ARG(t->location.user));
    case CURLE_COULDNT_RESOLVE_HOST:
    case CURLE_COULDNT_CONNECT:
    case CURLE_OPERATION_TIMEDOUT:
    case CURLE_FAILED_INIT:
        return target_fail(t, ERR_STORAGE, NULL, "the SFTP server %.*s is unreachable: %s",
                           SPAN_ARG(server), why);
    default:
        return target_fail(t, code == CURLE_REMOTE_FILE_NOT_FOUND ? ERR_NOT_FOUND : ERR_STORAGE,
                           NULL, "cannot %s %.*s/%s: %s", verb,
                           target_name_size(t->config.location), t->config.location, path, why);
    }
}

/* A transfer of the file or folder at path; or with a command, only that. */
static CURLcode sftp_perform(struct target *t, const char *path, const char *command,
                             struct sftp_stream *stream)
{
    struct sftp *s = t->state;
    CLEANUP(strbuf_done) struct strbuf url = {0};
    struct curl_slist *commands = command ? s->curl.slist_append(NULL, command) : NULL;
    strbuf_printf(&url, TARGET_SFTP_SCHEME "%.*s", SPAN_ARG(t->location.server));
    for (size_t i = 0; i < t->location.path.size; i++) {
        const char c = t->location.path.ptr[i];
        if (c == '/' || c == '~')
            strbuf_add_byte(&url, c);
        else
            strbuf_printf(&url, "%%%02X", (unsigned char)c);
    }
    strbuf_printf(&url, "/%s", path);
    s->error[0] = s->refused_key[0] = '\0';
    (void)s->curl.easy_setopt(s->easy, CURLOPT_URL, url.data);
    (void)s->curl.easy_setopt(s->easy, CURLOPT_QUOTE, commands);
    (void)s->curl.easy_setopt(s->easy, CURLOPT_UPLOAD, stream->source ? 1L : 0L);
    (void)s->curl.easy_setopt(s->easy, CURLOPT_NOBODY, command ? 1L : 0L);
    (void)s->curl.easy_setopt(s->easy, CURLOPT_READDATA, stream);
    (void)s->curl.easy_setopt(s->easy, CURLOPT_WRITEDATA, stream);
    /* A command's output arrives as headers. */
    (void)s->curl.easy_setopt(s->easy, CURLOPT_HEADERDATA, command ? stream : NULL);
    (void)s->curl.easy_setopt(s->easy, CURLOPT_XFERINFODATA, stream);
    stream->target = t;
    stream->active_ms = monoclock_ms();
    const CURLcode code = s->curl.easy_perform(s->easy);
    (void)s->curl.easy_setopt(s->easy, CURLOPT_XFERINFODATA, NULL); /* closing polls too */
    s->curl.slist_free_all(commands);
    if (!stream->is_stalled)
        return code;
    s->error[0] = '\0';
    return CURLE_OPERATION_TIMEDOUT;
}

/* Adds a path as a command's argument. target_parse() has refused quotes and backslashes. */
static void sftp_add_argument(const struct target *t, const char *path, struct strbuf *command)
{
    const struct span root = t->location.path;
    if (span_is(root, "/~") || span_has_prefix(root, SPAN("/~/")))
        strbuf_printf(command, " \".%.*s/%s\"", SPAN_ARG(span_from(root, 2)), path);
    else
        strbuf_printf(command, " \"%.*s/%s\"", SPAN_ARG(root), path);
}

/* ---- Files ------------------------------------------------------------------------------- */

static int sftp_collect(struct span bytes, void *arg)
{
    struct strbuf *text = arg;
    if (text->size < SFTP_LINE_MAX)
        strbuf_add(text, bytes);
    return 0;
}

/* A number in libcurl's output for statvfs; UINT32_MAX if it is missing or larger. */
static uint64_t sftp_statistic(const struct strbuf *text, const char *name)
{
    const char *at = text->data ? strstr(text->data, name) : NULL;
    uint32_t number = UINT32_MAX;
    if (at) {
        at += strlen(name);
        (void)decimal_u32(span_of(at, strcspn(at, "\n")), &number);
    }
    return number;
}

/* SFTP version 3 has no status for a full disk, so this asks with OpenSSH's statvfs. */
static bool sftp_is_full(struct target *t)
{
    CLEANUP(strbuf_done) struct strbuf command = {0};
    CLEANUP(strbuf_done) struct strbuf text = {0};
    struct sftp_stream stream = {.sink = sftp_collect, .arg = &text};
    strbuf_add_text(&command, "statvfs");
    sftp_add_argument(t, "", &command);
    return sftp_perform(t, "", command.data, &stream) == CURLE_OK &&
           sftp_statistic(&text, "f_bavail: ") * sftp_statistic(&text, "f_frsize: ") <
               SFTP_FULL_SIZE;
}

static int sftp_put(struct target *t, const char *path, target_source_fn source, void *arg)
{
    struct sftp_stream stream = {.source = source, .arg = arg};
    const CURLcode code = sftp_perform(t, path, NULL, &stream);
    if (stream.rc < 0 || code == CURLE_OK)
        return stream.rc;
    const int rc = sftp_fail(t, code, "write", path);
    const bool is_unexplained = code == CURLE_SSH || code == CURLE_SEND_ERROR;
    if (code == CURLE_REMOTE_DISK_FULL || (is_unexplained && sftp_is_full(t)))
        return target_fail(t, ERR_NO_SPACE, "free up space there, or keep fewer backups",
                           "the target is full: %s", t->error);
    if (is_unexplained)
        return target_fail(t, rc, "check the connection, and the user's quota on the server",
                           "%s", t->error);
    return rc;
}

static int sftp_get(struct target *t, const char *path, target_sink_fn sink, void *arg)
{
    struct sftp_stream stream = {.sink = sink, .arg = arg};
    const CURLcode code = sftp_perform(t, path, NULL, &stream);
    return stream.rc < 0 || code == CURLE_OK ? stream.rc : sftp_fail(t, code, "read", path);
}

static int sftp_command(struct target *t, const char *command, const char *verb,
                        const char *path, const char *second_path)
{
    CLEANUP(strbuf_done) struct strbuf line = {0};
    struct sftp_stream stream = {0};
    strbuf_add_text(&line, command);
    sftp_add_argument(t, path, &line);
    if (second_path)
        sftp_add_argument(t, second_path, &line);
    const CURLcode code = sftp_perform(t, "", line.data, &stream);
    return code == CURLE_OK ? 0 : sftp_fail(t, code, verb, path);
}

static int sftp_rename(struct target *t, const char *from, const char *to)
{
    return sftp_command(t, "rename", "rename", from, to);
}

static int sftp_remove(struct target *t, const char *path)
{
    return sftp_command(t, "rm", "delete", path, NULL);
}

/* ---- Listings ---------------------------------------------------------------------------- */

/* Removes and returns the last word. */
static struct span sftp_last_word(struct span *line)
{
    while (line->size > 0 && isspace((unsigned char)line->ptr[line->size - 1]))
        line->size--;
    const size_t end = line->size;
    while (line->size > 0 && !isspace((unsigned char)line->ptr[line->size - 1]))
        line->size--;
    return span_of(line->ptr + line->size, end - line->size);
}

void target_sftp_parse_entry(struct span line, struct span *ret_name, uint64_t *ret_size)
{
    /* Read from the end, because owners and groups may contain spaces. */
    *ret_name = sftp_last_word(&line);
    (void)sftp_last_word(&line); /* time or year */
    (void)sftp_last_word(&line); /* day */
    const struct span month = sftp_last_word(&line);
    if (month.size != 3 || !isalpha((unsigned char)month.ptr[0]) ||
        decimal_u64(sftp_last_word(&line), ret_size) < 0)
        *ret_size = TARGET_SIZE_UNKNOWN;
}

struct sftp_listing {
    struct target *target;
    struct strbuf line;
    target_entry_fn each;
    void *arg;
};

static int sftp_take_listing(struct span bytes, void *arg)
{
    struct sftp_listing *l = arg;
    int rc = 0;
    while (rc == 0 && bytes.size > 0) {
        struct span name;
        uint64_t size = 0;
        const size_t end = span_index(bytes, '\n');
        strbuf_add(&l->line, span_first(bytes, end));
        if (l->line.size > SFTP_LINE_MAX)
            return target_fail(l->target, ERR_STORAGE, NULL,
                               "the SFTP server lists a name that is too long");
        if (end == bytes.size)
            break;
        target_sftp_parse_entry(strbuf_span(&l->line), &name, &size);
        if (name.size > 0 && name.ptr[0] != '.')
            rc = l->each(name, size, l->arg);
        strbuf_clear(&l->line);
        bytes = span_from(bytes, end + 1);
    }
    return rc;
}

static int sftp_list(struct target *t, const char *path, target_entry_fn each, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf folder = {0};
    struct sftp_listing listing = {.target = t, .each = each, .arg = arg};
    strbuf_printf(&folder, "%s%s", path, path[0] ? "/" : "");
    const int rc = sftp_get(t, strbuf_span(&folder).ptr, sftp_take_listing, &listing);
    strbuf_done(&listing.line);
    return rc;
}

/* ---- Lifecycle --------------------------------------------------------------------------- */

static void sftp_close(struct target *t)
{
    struct sftp *s = t->state;
    s->curl.easy_cleanup(s->easy);
    if (s->key_fd >= 0)
        (void)close(s->key_fd);
    free(s);
}

static int sftp_set_credentials(struct target *t, struct sftp *s)
{
    CLEANUP(mem_release) char *user = mem_text(t->location.user.ptr, t->location.user.size);
    char path[32];
    long methods = 0; /* never the agent or the keys in ~/.ssh */
    (void)s->curl.easy_setopt(s->easy, CURLOPT_USERNAME, user);
    if (t->config.password[0]) {
        methods |= CURLSSH_AUTH_PASSWORD | CURLSSH_AUTH_KEYBOARD;
        (void)s->curl.easy_setopt(s->easy, CURLOPT_PASSWORD, t->config.password);
    }
    if (t->config.private_key[0]) {
        methods |= CURLSSH_AUTH_PUBLICKEY;
        s->key_fd = memfd_create("sftp-key", MFD_CLOEXEC);
        if (s->key_fd < 0 || dprintf(s->key_fd, "%s\n", t->config.private_key) < 0)
            return target_fail(t, ERR_STORAGE, NULL, "cannot use the private key: %s",
                               strerror(errno));
        (void)snprintf(path, sizeof(path), "/proc/self/fd/%d", s->key_fd);
        (void)s->curl.easy_setopt(s->easy, CURLOPT_SSH_PRIVATE_KEYFILE, path);
    }
    (void)s->curl.easy_setopt(s->easy, CURLOPT_SSH_AUTH_TYPES, methods);
    return methods ? 0
                   : target_fail(t, ERR_STORAGE, NULL,
                                 "an SFTP target needs a password or a private key");
}

int target_sftp_open(struct target *t)
{
    static const struct target_ops ops = {.put = sftp_put,
                                          .get = sftp_get,
                                          .list = sftp_list,
                                          .rename = sftp_rename,
                                          .remove = sftp_remove,
                                          .close = sftp_close};
    struct sftp_library curl;
    if (!sftp_load_curl(&curl))
        return target_fail(t, ERR_STORAGE, NULL, "cannot load " CURL_LIBRARY);
    struct sftp *s = mem_zeroed(1, sizeof(*s));
    t->ops = &ops;
    t->state = s;
    s->curl = curl;
    s->key_fd = -1;
    CURL *easy = s->easy = curl.easy_init();
    if (!easy || curl.easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "sftp") != CURLE_OK ||
        curl.easy_setopt(easy, CURLOPT_SSH_HOSTKEYFUNCTION, sftp_check_host_key) != CURLE_OK)
        return target_fail(t, ERR_STORAGE, NULL, "SFTP needs a libcurl built with libssh2");
    (void)curl.easy_setopt(easy, CURLOPT_SSH_HOSTKEYDATA, t);
    (void)curl.easy_setopt(easy, CURLOPT_PROXY, "");
    (void)curl.easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    (void)curl.easy_setopt(easy, CURLOPT_ERRORBUFFER, s->error);
    (void)curl.easy_setopt(easy, CURLOPT_CONNECTTIMEOUT, (long)SFTP_CONNECT_S);
    (void)curl.easy_setopt(easy, CURLOPT_TCP_KEEPALIVE, 1L);
    (void)curl.easy_setopt(easy, CURLOPT_BUFFERSIZE, (long)SFTP_BUFFER_SIZE);
    (void)curl.easy_setopt(easy, CURLOPT_UPLOAD_BUFFERSIZE, (long)SFTP_BUFFER_SIZE);
    (void)curl.easy_setopt(easy, CURLOPT_FTP_CREATE_MISSING_DIRS, (long)CURLFTP_CREATE_DIR);
    (void)curl.easy_setopt(easy, CURLOPT_NEW_FILE_PERMS, 0600L);
    (void)curl.easy_setopt(easy, CURLOPT_NEW_DIRECTORY_PERMS, 0700L);
    (void)curl.easy_setopt(easy, CURLOPT_READFUNCTION, sftp_read);
    (void)curl.easy_setopt(easy, CURLOPT_WRITEFUNCTION, sftp_write);
    (void)curl.easy_setopt(easy, CURLOPT_XFERINFOFUNCTION, sftp_poll);
    (void)curl.easy_setopt(easy, CURLOPT_NOPROGRESS, 0L);
    return sftp_set_credentials(t, s);
}
