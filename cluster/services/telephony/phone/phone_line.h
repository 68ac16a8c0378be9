/* SPDX-License-Identifier: Apache-2.0 */
/* Lines: directory numbers with their devices and users. A line with several devices is a
 * shared line. Results live in the arena; a read error gives an empty list. Threads: any. */
#pragma once

#include "cluster/services/object/object_edit.h"
#include "proto/rpc/object/kinds_phone.h"

enum { PHONE_LINE_LIST_MAX = 64 }; /* further matches are ignored */

struct phone_line_list {
    const Admin__Line **at;
    size_t count;
};

/* By the prepared bare IM address of a user. */
struct phone_line_list phone_line_by_user(const struct statedb_view *view, struct span address,
                                          struct arena *arena);

/* The lines of all partitions and gateways that have this directory number. */
struct phone_line_list phone_line_by_number(const struct statedb_view *view, struct span number,
                                            struct arena *arena);

/* By directory number, or else by the name or MAC address of a device. */
struct phone_line_list phone_line_by_number_or_device(const struct statedb_view *view,
                                                      struct span name, struct arena *arena);

/* Whether the lines of one number have different users in two partitions. SIP carries no
 * partition, so such a number names no line. Lines without users do not count. gateway: the one
 * that uses the number, or NULL. */
bool phone_line_is_ambiguous(const struct statedb_view *view, struct phone_line_list lines,
                             const char *gateway);

/* A MAC address in any usual notation as Cisco's device name, SEP and 12 digits; any other
 * text as it is. */
char *phone_line_device(struct span text, struct arena *arena);

/* The stage hook of the line kind. */
bool phone_line_stage(struct object_edit *edit);

/* The follow_user hook of the kind. */
void phone_line_follow_user(const struct statedb_view *view, struct object_batch *batch,
                            const char *from, const char *to);
