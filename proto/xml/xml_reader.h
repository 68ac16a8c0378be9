/* SPDX-License-Identifier: Apache-2.0 */
/* Pull parser for one XML stream: a root element with an unbounded sequence of children (RFC
 * 6120, 4 and 11), over expat.
 *
 * xml_reader_feed() takes bytes and xml_reader_next() returns one event at a time. Parsing
 * pauses after each event, so the bytes after an element are known (STARTTLS) and a caller that
 * stops calling applies backpressure. Whitespace between elements is ignored. Comments,
 * processing instructions, document types, entities and encodings other than UTF-8 are refused.
 *
 * An idle reader is parked: the parser is freed, the stream header and any unfinished element
 * are kept, and the parser is recreated when bytes arrive. That also frees expat's name tables,
 * which never shrink. For the same reason the parser is renewed between elements after
 * `renew_size` bytes.
 *
 * Pure: no clock, no socket. Single-threaded. */
#pragma once

#include "base/util/arena.h"
#include "base/util/span.h"
#include "proto/xml/xml_node.h"

struct xml_reader; /* opaque */

struct xml_reader_limits {
    size_t element_size; /* bytes of one child of the root, tags included */
    size_t written_size; /* the same by xml_writer_size(); this also bounds the tree's memory */
    size_t tag_size; /* bytes of one tag, complete or not; parsing cost is quadratic in this */
    size_t renew_size;        /* bytes after which the parser is recreated */
    unsigned depth;           /* nested elements, the root included */
    unsigned attribute_count; /* per element */
    unsigned node_count;      /* per child of the root */
};

/* 10,000 bytes per element and XML_WRITER_STANZA_MAX when it is written, 16 KiB per tag, depth
 * 64, 128 attributes, 16,384 nodes; the parser is recreated every 64 KiB. */
extern const struct xml_reader_limits xml_reader_limits_standard;
/* The same for unauthenticated clients, with 128 KiB written and 128 nodes: 9 bytes of input
 * can take 300 bytes of memory. SASL2 needs 20 nodes. */
extern const struct xml_reader_limits xml_reader_limits_unauthenticated;
/* For `size` bytes of content that passed the standard limits and was then written, here or by
 * a peer cluster. Writing lengthens tags and adds attributes, and the server adds elements. */
struct xml_reader_limits xml_reader_limits_rewritten(size_t size);

enum xml_reader_kind {
    XML_READER_OPENED,  /* node: the root, without children */
    XML_READER_ELEMENT, /* node: a whole child of the root */
    XML_READER_CLOSED,  /* end tag of the root; later bytes are dropped */
    XML_READER_FAILED,  /* see `error`; no events follow until a restart */
};

enum xml_reader_error {
    XML_READER_NOT_WELL_FORMED,
    XML_READER_BAD_PREFIX, /* a prefix without declaration */
    XML_READER_RESTRICTED, /* comment, PI, DOCTYPE, entity */
    XML_READER_BAD_ENCODING,
    XML_READER_BAD_FORMAT, /* text between elements, XML 1.1 */
    XML_READER_TOO_BIG,    /* a limit is exceeded; `why` names it */
};

struct xml_reader_event {
    enum xml_reader_kind kind;
    enum xml_reader_error error;
    const char *why;        /* for FAILED: static text */
    struct xml_node *node;  /* in the reader's arena, until the next xml_reader_next() */
    struct arena *arena;    /* that arena; the caller may allocate in it */
    struct span default_ns; /* for OPENED: xmlns='…' of the root, or empty */
    size_t size;            /* for ELEMENT: its size on the wire */
};

/* hash_salt: from the system's random source, against hash flooding; 0: expat chooses one.
 * Limits are copied. */
struct xml_reader *xml_reader_new(const struct xml_reader_limits *limits,
                                  unsigned long hash_salt);
void xml_reader_free(struct xml_reader *r);

/* Changes the limits for input that is not yet parsed (after login). */
void xml_reader_set_limits(struct xml_reader *r, const struct xml_reader_limits *limits);

/* Takes a copy of the bytes. After CLOSED or FAILED they are dropped. */
void xml_reader_feed(struct xml_reader *r, struct span bytes);

/* Returns 1 and the next event, or 0 when more bytes are needed. */
int xml_reader_next(struct xml_reader *r, struct xml_reader_event *ret_event);

/* Bytes fed after the last event, including those of an unfinished element. */
size_t xml_reader_unread(const struct xml_reader *r);

/* Expects a new stream. The unread bytes are dropped, or kept as its beginning. Do not call
 * while an event's node is in use. */
void xml_reader_restart(struct xml_reader *r, bool keeps_unread);

/* Frees the memory that an idle stream does not need; the next feed recreates it. Safe whenever
 * no event's node is in use. */
void xml_reader_park(struct xml_reader *r);
bool xml_reader_is_parked(const struct xml_reader *r);

/* Parses content (elements and text, as xml_writer_children() writes it) into a nameless parent
 * with namespace default_ns. Returns 0 and the parent in the arena; ERR_PROTOCOL for malformed
 * content; ERR_TOO_BIG if a limit is exceeded. */
int xml_reader_fragment(struct span bytes, struct span default_ns,
                        const struct xml_reader_limits *limits, struct arena *arena,
                        struct xml_node **ret_parent);
