/* SPDX-License-Identifier: Apache-2.0 */
/* HTTP File Upload (XEP-0363): slot requests and their responses. */
#pragma once

#include <stdint.h>

#include "proto/xml/xml_node.h"
#include "proto/xmpp/core/disco.h"

/* `<ticket id='ID'/>` asks for the query with which a user downloads a private file. */
#define UPLOAD_STANZA_TICKET_NS "urn:presenced:upload:0"

enum { UPLOAD_STANZA_TYPE_MAX = 128 }; /* bytes of a content type */

struct upload_stanza {
    struct span name; /* file name; not empty */
    uint64_t size;    /* bytes, > 0 */
    struct span type; /* content type, or empty */
};

/* Parses `<request/>`. Returns 0, or ERR_PROTOCOL (bad-request). */
int upload_stanza_parse(const struct xml_node *payload, struct upload_stanza *ret_request);

/* `<slot/>` */
struct xml_node *upload_stanza_slot(struct arena *arena, struct span put, struct span get);

/* `<error/>` for a file that is larger than size_max. */
struct xml_node *upload_stanza_too_large(struct arena *arena, uint64_t size_max);
/* `<error/>` for an exceeded quota, with the time to retry. */
struct xml_node *upload_stanza_retry(struct arena *arena, uint64_t at_us);

extern const struct disco_entity upload_stanza_service;

/* The disco#info extension form (XEP-0128) with the maximum file size. */
struct xml_node *upload_stanza_form(struct arena *arena, uint64_t size_max);
