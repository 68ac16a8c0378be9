/* SPDX-License-Identifier: Apache-2.0 */
/* Client: one account's session: stream, STARTTLS, SASL, bind, stream management, carbons,
 * client state, resumption; then stanzas for the scenario.
 *
 *   connecting -> [hello -> proceeding] -> shaking -> stream opened -> proving -> proven
 *     -> binding -> [enabling] -> online          or, with something to resume,
 *     -> resuming -> online, or binding when the server has forgotten
 *   with --fast: proving -> online
 *   any -> gone: closed by us, by the server, or refused (rc says which)
 *
 * Acknowledges as XEP-0198 asks: every <r/> is answered, and <r/> is sent by count and by
 * time; the response time is measured for one <r/> at a time. Sent stanzas are not kept for
 * resumption, so a client must have none in flight when it resumes.
 *
 * Single-threaded; embedded; stays where it is. */
#pragma once

#include "tests/bench/load/load_keys.h"
#include "tests/bench/load/load_line.h"
#include "tests/bench/load/load_options.h"

enum load_client_stage {
    LOAD_CLIENT_GONE,
    LOAD_CLIENT_CONNECTING,
    LOAD_CLIENT_HELLO,         /* awaits features that offer STARTTLS */
    LOAD_CLIENT_PROCEEDING,    /* awaits <proceed/> */
    LOAD_CLIENT_SHAKING,       /* TLS */
    LOAD_CLIENT_STREAM_OPENED, /* awaits features that offer SASL */
    LOAD_CLIENT_PROVING,       /* awaits challenge, success */
    LOAD_CLIENT_PROVEN,        /* awaits features that offer bind */
    LOAD_CLIENT_BINDING,
    LOAD_CLIENT_ENABLING,
    LOAD_CLIENT_RESUMING,
    LOAD_CLIENT_ONLINE,
    LOAD_CLIENT_LEAVING, /* </stream:stream> was sent */
    LOAD_CLIENT_STAGES
};

struct load_client;

/* What a crowd of clients has in common. The callbacks are filled in by load_world.c. */
struct load_client_crowd {
    const struct load_options *options;
    struct load_hub hub;
    struct load_keys keys;
    uint32_t run;        /* random: tells this run's messages and nonces from another's */
    uint32_t fast_count; /* logins with a FAST token */
    void (*online)(struct load_client *client);
    void (*gone)(struct load_client *client, int rc);
    void (*stanza)(struct load_client *client, struct span name, struct span stanza);
    void (*acked)(struct load_client *client, uint64_t asked_us); /* an <r/> of then */
};

struct load_client {
    struct load_line line; /*  the hub's callbacks get it */
    struct load_client_crowd *crowd;
    enum load_client_stage stage;
    uint32_t account, resource, index; /* u<account>/r<resource>, place among the clients */
    uint32_t place;                    /* which of the server's addresses */
    uint64_t begun_us;                 /* of this sign-in */
    char *jid;                         /* full, of the last bind */
    struct strbuf proof;               /* while proving: the signature we expect */
    char *token;                       /* NULL: logs in with the password */
    char *fast_token;                  /* NULL: the server has issued none */
    char *resume_id;                   /* NULL: nothing to resume */
    uint32_t received;                 /* stanzas since <enabled/>: our h */
    uint32_t unasked;                  /* stanzas sent since our last <r/> */
    uint64_t unasked_us;               /* when the first of them was sent */
    uint32_t sent;                     /* stanzas since <enabled/>: their h */
    uint32_t asked;                    /* the h that answers the <r/> being timed */
    uint64_t asked_us;                 /* when that went; 0: there is none */
    bool is_counting, is_resumed, is_managed, is_signing;
};

/* Returns 0 or ERR_TLS; -errno or ERR_PROTOCOL for the file of keys. */
int load_client_crowd_init(struct load_client_crowd *crowd, const struct load_options *options);
void load_client_crowd_done(struct load_client_crowd *crowd);

void load_client_init(struct load_client *client, struct load_client_crowd *crowd,
                      uint32_t account, uint32_t resource);
void load_client_done(struct load_client *client);

/* Signs in; online() or gone() follows, gone() perhaps from inside. The client is gone. */
void load_client_start(struct load_client *client);

/* Says goodbye; gone() follows when the server has closed. */
void load_client_leave(struct load_client *client);

/* Breaks the connection; gone() is not called. What can be resumed is kept. */
void load_client_drop(struct load_client *client);

/* What is to be sent now is appended to this. Each stanza is announced by sent(). */
struct strbuf *load_client_out(struct load_client *client);
void load_client_sent(struct load_client *client);

/* Both in one. */
void load_client_send(struct load_client *client, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Requests the roster and sends initial presence, as a client does after its login. */
void load_client_open_stream(struct load_client *client);

/* Sends <a/>. */
void load_client_acknowledge(struct load_client *client);

/* Sends <r/> when stanzas have waited for one a second; called now and then. */
void load_client_ask(struct load_client *client);

static inline bool load_client_is_online(const struct load_client *client)
{
    return client->stage == LOAD_CLIENT_ONLINE;
}
