/* SPDX-License-Identifier: Apache-2.0 */
/* Stanza scanner: finds where the children of a stream's root begin and end, by counting
 * depth over the bytes, and looks into them by name. It does not build a tree, know
 * namespaces or decode entities: it reads what a server under load writes, at a tenth of a
 * parser's cost, so that the generator is not what is measured. What it does hold: quotes
 * (a `>` inside an attribute), reads that split anywhere, limits, and no comment, CDATA or
 * document type (RFC 6120, 11.1: never on a stream; refused).
 *
 * Pure; plain data; ready when zeroed. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

enum {
    LOAD_SCAN_MAX = 4194304, /* bytes of one stanza */
    LOAD_SCAN_DEPTH_MAX = 1000,
};

enum load_scan_kind {
    LOAD_SCAN_OPENED = 1, /* the root's start tag; bytes: that tag */
    LOAD_SCAN_STANZA,     /* a whole child of the root */
    LOAD_SCAN_CLOSED,     /* the root's end tag */
};

struct load_scan {
    size_t at;      /* scanned so far: always between tags */
    size_t begin;   /* of the child being scanned, when depth > 1 */
    unsigned depth; /* open elements, the root included */
};

/* Looks at bytes, of which the first `at` were there before. Returns a load_scan_kind and
 * what it is about, and the caller takes away ret_used bytes from the front (0..size) before
 * it asks again; or 0: more bytes are needed, nothing is used; or ERR_PROTOCOL, ERR_TOO_BIG. */
int load_scan_next(struct load_scan *scan, struct span bytes, struct span *ret_found,
                   size_t *ret_used);

/* The name of an element that bytes begin with, prefix included. */
struct span load_scan_name(struct span element);

/* Value of an attribute of that element itself, as written; SPAN_NONE: it has none. */
struct span load_scan_attribute(struct span element, const char *name);

/* The first element of this name (any depth, itself excluded) from its `<` to the end of the
 * stanza; SPAN_NONE. */
struct span load_scan_inner(struct span element, const char *name);

/* A decimal number below 2^32 and nothing else: 0; or ERR_PROTOCOL. */
int load_scan_number(struct span text, uint32_t *ret_number);

/* Text of an element up to the next tag. */
struct span load_scan_text(struct span element);
