/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the body of the watcher information package (RFC 3858). Pure. */
#pragma once

#include "base/util/strbuf.h"

#define WATCHERINFO_TYPE "application/watcherinfo+xml"
#define WATCHERINFO_NS   "urn:ietf:params:xml:ns:watcherinfo"

struct watcherinfo_watcher {
    struct span uri;
    struct span id;     /* unique among the watchers, and the same in every document */
    const char *status; /* "pending", "active", "waiting" or "terminated" */
    const char *event;  /* "subscribe", "approved", "rejected", "timeout", ... */
};

struct watcherinfo {
    struct span resource; /* the URI that is watched */
    const char *package;  /* "presence" */
    uint32_t version;     /* counts the NOTIFY requests of the subscription */
    bool is_partial;
    const struct watcherinfo_watcher *watchers;
    size_t count;
};

/* Appends the document. */
void watcherinfo_render(struct strbuf *out, const struct watcherinfo *info);
