/* SPDX-License-Identifier: Apache-2.0 */
/* One poll of a calendar server for the busy time of some mailboxes, as a sequence of HTTP
 * requests. The protocols are in freebusy_graph.c, freebusy_ews.c and freebusy_caldav.c.
 *
 * Fill in the inputs and call freebusy_begin(). While the state is FREEBUSY_SEND, send
 * `request` and pass the response to freebusy_read(). No I/O; single-threaded. */
#pragma once

#include "base/util/arena.h"
#include "base/util/strbuf.h"
#include "presenced/admin/v1/calendar.pb-c.h"
#include "proto/calendar/busy_time.h"

enum {
    FREEBUSY_RESPONSE_MAX = 8 << 20,
    FREEBUSY_REQUESTS_MAX = 64, /* of one poll: pages, or a user's calendars */
    FREEBUSY_HEADERS_MAX = 4,
    FREEBUSY_ERROR_MAX = 240, /* bytes */
};

enum freebusy_state {
    FREEBUSY_SEND,
    FREEBUSY_DONE, /* each mailbox has its own result */
    /* These concern the whole poll; no mailbox has a result. */
    FREEBUSY_THROTTLED,
    FREEBUSY_UNAUTHORIZED,
    FREEBUSY_FAILED,
};

/* A mailbox with neither a result nor an error was not queried: poll it again. */
struct freebusy_mailbox {
    const char *address, *user_id, *upn; /* input; upn may be "" */
    struct busy_time busy, away;         /* away: out of office */
    bool is_read;
    const char *error;
    const char *skipped; /* why an event is missing from the result, or NULL */
};

/* An OAuth access token, shared by the polls of one server. */
struct freebusy_token {
    struct strbuf header; /* the whole Authorization header */
    uint64_t renew_ms;
};

struct freebusy_request {
    const char *method; /* NULL: POST, or without a body GET */
    const char *url;
    const char *headers[FREEBUSY_HEADERS_MAX + 1];
    struct span body;
};

struct freebusy_response {
    int status;
    struct span body;
    uint32_t retry_after_s;
};

struct freebusy;

struct freebusy_protocol {
    const char *type;
    size_t mailboxes_max;  /* of one poll */
    unsigned requests_min; /* of one poll */
    bool uses_token;       /* otherwise the transport sends the server's user and password */
    void (*begin)(struct freebusy *poll);
    void (*read)(struct freebusy *poll, const struct freebusy_response *response);
    /* Whether one mailbox can cause a response with this status, and so this state. */
    bool (*may_be_mailbox)(enum freebusy_state state, int status);
};

struct freebusy {
    /* Inputs. */
    const Admin__CalendarServer *server;
    struct freebusy_token *token;
    struct busy_time_period window;
    struct freebusy_mailbox *mailboxes;
    size_t mailbox_count;
    uint64_t now_ms; /* monotonic; update it before each call */

    enum freebusy_state state;
    struct freebusy_request request;
    const char *error;      /* for the states that concern the whole poll */
    bool may_be_mailbox;    /* one mailbox may be the cause of that state, and not the server */
    uint32_t retry_after_s; /* 0: the server gave no delay */
    struct arena arena;     /* holds secrets: the caller wipes it */

    /* Used by the protocol. */
    const struct freebusy_protocol *protocol;
    size_t request_count;
    bool is_asking_token, has_new_token;
    const char **urls; /* CalDAV: the calendars that remain */
    size_t url_count, work;
};

/* NULL for an unknown type. */
const struct freebusy_protocol *freebusy_protocol_of(const char *type);

void freebusy_begin(struct freebusy *poll);
void freebusy_read(struct freebusy *poll, const struct freebusy_response *response);

/* Ends the poll in that state. FREEBUSY_DONE gives the error to the first mailbox. */
void freebusy_fail(struct freebusy *poll, enum freebusy_state state, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* ---- For the protocols ------------------------------------------------------------------ */

/* A text in the arena, cut to FREEBUSY_ERROR_MAX, as valid UTF-8 on one line. */
const char *freebusy_error(struct freebusy *poll, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* The "https://HOST[:PORT]" of a URL; empty if it has none, or has user information. */
struct span freebusy_origin(const char *url);

/* Resolves a link in a response (a URL or an absolute path) to a URL in the arena. NULL if it
 * leaves the request's origin, because no other origin may see the credentials. */
const char *freebusy_resolve(struct freebusy *poll, struct span link);
