/* SPDX-License-Identifier: Apache-2.0 */
/* Records in AXL replies. A record is an element whose children are all its tags, in the order
 * of the schema. returnedTags, searchCriteria, skip and first are applied here. A requested
 * tag that the record lacks gets its default (axl_schema.h).
 *
 * Threads: the services loop. */
#pragma once

#include "node/soap/axl/axl_call.h"

/* Bytes of a reply to a list or SQL request. Clients expect this limit and page below it. */
enum { AXL_RECORD_REPLY_MAX = 8 << 20 };

/* The strings are borrowed. uuid may be NULL. */
struct xml_node *axl_record_new(struct arena *arena, const char *name, const char *uuid);

/* Adds a tag and returns it. text NULL: an element for further tags. */
struct xml_node *axl_record_add(struct arena *arena, struct xml_node *parent, const char *tag,
                                const char *text);

/* Adds a reference to another record; uuid may be NULL. */
void axl_record_add_reference(struct arena *arena, struct xml_node *parent, const char *tag,
                              const char *name, const char *uuid);

/* Whether returnedTags names this tag. */
bool axl_record_is_requested(const struct axl_call *call, const char *tag);

/* Ends a get request with the tags that it asks for. */
void axl_record_finish(struct axl_call *call, const struct xml_node *record);

struct axl_list {
    struct axl_call *call;
    uint64_t skip, first;
    uint64_t matched, written;
};

/* Begins the reply to a list request. NULL after failing the call. */
struct axl_list *axl_record_list_begin(struct axl_call *call);

/* Offers a record. Returns false when no further one is needed. */
bool axl_record_list_add(struct axl_list *list, const struct xml_node *record);

void axl_record_list_finish(struct axl_list *list);

/* The fault for a reply beyond AXL_RECORD_REPLY_MAX, in the wording that clients parse. */
void axl_record_fail_too_large(struct axl_call *call, uint64_t matched, uint64_t fitting);
