/* SPDX-License-Identifier: Apache-2.0 */
/* JID parsing and preparation: local@domain/resource, normalized so that equal JIDs have equal
 * bytes.
 *
 * A prepared JID is one contiguous string in storage that the caller provides; its parts are
 * spans into it. The bare and full forms therefore need no copy and compare bytewise. The store
 * identifies a user by the bare JID.
 *
 * Rules: RFC 6122 (Nodeprep, Nameprep with IDNA2003 and STD3 rules, Resourceprep), with the
 * splitting of RFC 7622, 3.1. Each part has 1 to 1,023 bytes *after* preparation, since Unicode
 * mapping may expand a string elevenfold or delete all of it. Preparation is idempotent. A
 * domain is a name (xn-- labels become Unicode, one final dot is dropped), an IPv4 literal or
 * an IPv6 literal in brackets. ASCII input takes a fast path without tables or allocation.
 *
 * Threads: any; no state. Errors: ERR_INVALID (malformed, empty part, forbidden character, NUL,
 * invalid UTF-8), ERR_TOO_BIG. On failure storage is undefined and ret_ is untouched. */
#pragma once

#include "base/util/span.h"

struct arena;
struct strbuf;

#define ADDRESS_PART_MAX 1023                       /* RFC 6122, 2.1: bytes per part */
#define ADDRESS_TEXT_MAX (3 * ADDRESS_PART_MAX + 2) /* parts, '@' and '/' */

/* Storage for any prepared address. Do not copy: addresses point into it. */
struct address_text {
    char bytes[ADDRESS_TEXT_MAX + 1]; /* NUL-terminated after success */
};

/* Storage for one prepared part. */
struct address_part {
    char bytes[ADDRESS_PART_MAX + 1];
};

/* Create it only with the functions below: the parts are adjacent in one string. An absent
 * local part or resource is SPAN_NONE. */
struct address {
    struct span local;
    struct span domain;
    struct span resource;
};

/* Splits and prepares. ret_address borrows from storage. */
int address_parse(struct span text, struct address_text *storage, struct address *ret_address);

/* The same, with storage in the arena. */
int address_parse_in(struct span text, struct arena *arena, struct address *ret_address);

/* Prepares one part; *ret_part borrows from storage. */
int address_local(struct span text, struct address_part *storage, struct span *ret_part);
int address_domain(struct span text, struct address_part *storage, struct span *ret_part);
int address_resource(struct span text, struct address_part *storage, struct span *ret_part);

/* Joins prepared parts; local and resource may be SPAN_NONE. No part may be longer than
 * ADDRESS_PART_MAX or point into storage. */
void address_join(struct span local, struct span domain, struct span resource,
                  struct address_text *storage, struct address *ret_address);

/* local@domain, or domain; borrowed from the address's text. */
struct span address_bare(const struct address *a);

/* The whole text; the same as the bare form when there is no resource. */
struct span address_full(const struct address *a);

/* Appends the whole text. */
void address_format(struct strbuf *out, const struct address *a);

static inline bool address_is_bare(const struct address *a)
{
    return span_is_none(a->resource);
}

/* Bare form, or domain part, of text that is known to be a prepared address; borrowed. */
static inline struct span address_bare_of(struct span prepared)
{
    return span_first(prepared, span_index(prepared, '/'));
}
struct span address_domain_of(struct span prepared);

/* Appends a prepared domain in the ASCII form that DNS and URIs use (xn-- labels). */
void address_add_ascii_domain(struct strbuf *out, struct span domain);

/* Whether a new account may have this prepared local part: all its code points must be assigned
 * in Unicode 3.2, because libidn's tables cannot prepare others reliably. Remote addresses and
 * resources may have unassigned ones. */
bool address_is_assigned(struct span local);
