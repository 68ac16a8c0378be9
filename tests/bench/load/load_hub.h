/* SPDX-License-Identifier: Apache-2.0 */
/* Hub: the one loop that all lines of the generator share: epoll, the TLS context, two
 * buffers for reading, and the list of lines that have something to send.
 *
 * Single-threaded. */
#pragma once

#include <openssl/ssl.h>
#include <stdint.h>

#include "base/net/scratch_bio.h"

struct load_line;

/* What lines report, from load_hub_turn() only. Filled by load_client.c. */
struct load_hub_events {
    void (*connected)(struct load_line *line); /* TCP stands */
    void (*secured)(struct load_line *line);   /* TLS stands */
    /* kind: load_scan_kind. The bytes are borrowed for the call. */
    void (*found)(struct load_line *line, int kind, struct span bytes);
    void (*closed)(struct load_line *line, int rc); /* not after load_line_close() */
};

struct load_hub {
    int epoll;
    SSL_CTX *tls;
    X509 *known;            /* the leaf whose chain was checked */
    const char *domain;     /* borrowed */
    const char *group;      /* negotiated in the last TLS handshake; NULL before the first */
    bool has_tickets;       /* lines resume their last TLS session */
    uint32_t resumed_count; /* handshakes that did */
    uint64_t record_count;  /* TLS records received: one for each write of up to 16 KiB */
    struct scratch_bio *scratch;
    const struct load_hub_events *events;
    struct load_line **lines, **dirty;
    size_t line_count, dirty_count;
    uint64_t now_us; /* CLOCK_MONOTONIC, as of the last turn */
};

uint64_t load_hub_clock_us(void);

/* ca: PEM file, NULL: the certificate is not checked. keeps_buffers: faster, but 35 KB a
 * line. Returns 0 or ERR_TLS. */
int load_hub_init(struct load_hub *hub, const char *ca, const char *domain, bool is_direct,
                  bool keeps_buffers, const struct load_hub_events *events);
void load_hub_done(struct load_hub *hub);

/* Waits until until_us, or less, for something to happen; handles it; sends what is there to
 * be sent. */
void load_hub_turn(struct load_hub *hub, uint64_t until_us);

/* A TLS connection to be; the caller's. */
SSL *load_hub_ssl(struct load_hub *hub);

/* The line stays where it is as long as the hub; returns its number. */
uint32_t load_hub_add(struct load_hub *hub, struct load_line *line);

/* What epoll is to say about a line. */
void load_hub_watch(struct load_hub *hub, const struct load_line *line, bool is_new,
                    bool wants_out);

/* The line is flushed at the end of this turn. */
void load_hub_mark(struct load_hub *hub, struct load_line *line);
