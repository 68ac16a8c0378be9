/* SPDX-License-Identifier: Apache-2.0 */
/* Live post: what one cluster_post() says, shared by the streams that have to say it.
 *
 * Each stream holds it, does without its bytes when it has said them, and leaves it. The post
 * is due to go home as soon as its sender may go on: when a first stream is done with it, or
 * none holds it any more. A slower stream keeps a copy then. One that is to be taken goes home
 * also when a first stream breaks, to be said again: the others may be silent for long.
 *
 * Plain data of the cluster's thread. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/strbuf.h"
#include "cluster/cluster_types.h"

/* Posts that are due to go home; zeroed is ready. */
struct livepost_tray {
    struct livepost *first, *last;
};

struct livepost {
    struct livepost_tray *tray;
    struct livepost *next;     /* on the tray */
    struct cluster_post *post; /* NULL: it has gone home */
    struct strbuf kept;        /* its messages then */
    size_t holder_count;
    size_t unsaid_count; /* holders that still need the bytes */
    bool wants_taken, is_for_all, is_due, is_taken;
};

/* Until livepost_offered() it is held by the caller, who needs no bytes. */
struct livepost *livepost_new(struct cluster_post *post, struct livepost_tray *tray);

/* The parcel; borrowed until the tray is emptied. */
struct span livepost_messages(const struct livepost *p);

/* All streams that have to say it hold it. */
void livepost_offered(struct livepost *p);

/* A stream has to say it. */
void livepost_hold(struct livepost *p);
/* It has said it, or never will. */
void livepost_unload(struct livepost *p);
/* Holds it no more. is_done: what the sender waits for has happened. May free it. */
void livepost_leave(struct livepost *p, bool is_done);

/* Takes the next post that goes home; NULL: none. */
struct cluster_post *livepost_next_home(struct livepost_tray *tray, bool *ret_is_taken);
