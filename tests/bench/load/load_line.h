/* SPDX-License-Identifier: Apache-2.0 */
/* Line: one connection to the server, TCP, then TLS 1.3, cut into stanzas.
 *
 * What is written in a turn goes out as one TLS write at the turn's end. What is read goes
 * through the hub's buffers; a line keeps only an unfinished stanza.
 *
 * Lines are embedded and may be connected again after they were closed. Single-threaded. */
#pragma once

#include "tests/bench/load/load_hub.h"
#include "tests/bench/load/load_scan.h"

struct load_line {
    struct load_hub *hub;
    int fd;          /* -1: closed */
    uint32_t number; /* in the hub */
    uint32_t epoch;  /* one more after each close */
    SSL *ssl;
    SSL_SESSION *ticket; /* for the next handshake; NULL: none */
    struct strbuf out;   /* plain, not given to TLS yet */
    struct strbuf wire;  /* encrypted, not taken by the kernel yet */
    struct strbuf rest;  /* of an unfinished stanza */
    struct load_scan scan;
    bool is_connected, is_secured, is_dirty, wants_out;
    bool is_paused; /* it does not read; call load_hub_watch() after a change */
};

void load_line_init(struct load_line *line, struct load_hub *hub);
void load_line_done(struct load_line *line);

/* Returns 0, or -errno. connected() or closed() follows. */
int load_line_connect(struct load_line *line, const char *address, uint32_t port);

/* Begins TLS; secured() or closed() follows. */
void load_line_secure(struct load_line *line);

/* What is to be sent at the end of the turn is appended to this. */
struct strbuf *load_line_out(struct load_line *line);

/* The next thing to come is a stream header. */
void load_line_restart(struct load_line *line);

/* Ends the TCP connection without a word. */
void load_line_close(struct load_line *line);

/* For the hub: what epoll saw; and sends what is there to be sent. */
void load_line_ready(struct load_line *line, uint32_t events);
void load_line_flush(struct load_line *line);

static inline bool load_line_is_open(const struct load_line *line)
{
    return line->fd >= 0;
}
