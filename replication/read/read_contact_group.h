/* SPDX-License-Identifier: Apache-2.0 */
/* Directory groups in contact lists. A group stores its members once, and read_roster.h expands
 * them when a roster is read. Ownership, threads and errors as in read.h.
 *
 * A *watcher* has added the group. A *viewer* has it in the contact list: a watcher, or a
 * member of a shared group. The IDs of a user's groups are the first row of that user's stored
 * roster, under an empty contact, so the scan of a roster finds them without another read. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"
#include "replication/state/keyspace_tag.h"

struct arena;
struct statedb_view;
struct strbuf;

enum {
    READ_CONTACT_GROUP_MEMBER_OF_MAX = 256, /* groups per user */
    READ_CONTACT_GROUP_ADDED_MAX = 32,
    READ_CONTACT_GROUP_STEP_MAX = 1000, /* users per change */
};

/* Among the viewers of a ContactGroupEvent, it stands for all of them. */
#define READ_CONTACT_GROUP_ALL_VIEWERS "*"

/* With user SPAN_NONE, the key of the group's row or the prefix of its users' rows. */
void read_contact_group_key(struct strbuf *key, enum keyspace_contact_group table, uint64_t id,
                            struct span user);
/* The user in such a key. Borrowed. */
struct span read_contact_group_key_user(struct span key);
/* With id 0, the prefix of all names that begin with this text. */
void read_contact_group_name_key(struct strbuf *key, struct span name, uint64_t id);

int read_contact_group(const struct statedb_view *view, uint64_t id,
                       Store__ContactGroupRow **ret_row);
int read_contact_group_of(const struct statedb_view *view, struct span user,
                          Store__UserContactGroupsRow **ret_row);

/* Whether the user is a member. Sets the name of the roster item in any case. */
int read_contact_group_member(const struct statedb_view *view, uint64_t id, struct span member,
                              struct arena *arena, char **ret_name);

/* The members or the watchers, in byte order. */
typedef bool (*read_contact_group_user_fn)(struct span user, struct span name, void *arg);
int read_contact_group_users(const struct statedb_view *view, enum keyspace_contact_group table,
                             uint64_t id, read_contact_group_user_fn each, void *arg);

/* The groups whose name begins with a text, ignoring ASCII case, in the order of names. */
typedef bool (*read_contact_group_fn)(uint64_t id, const Store__ContactGroupRow *row,
                                      void *arg);
int read_contact_group_search(const struct statedb_view *view, struct span prefix,
                              read_contact_group_fn each, void *arg);

/* groups may be NULL. */
bool read_contact_group_is_member(const Store__UserContactGroupsRow *groups, uint64_t id);
bool read_contact_group_is_watcher(const Store__UserContactGroupsRow *groups, uint64_t id);
bool read_contact_group_is_viewer(const Store__UserContactGroupsRow *groups, uint64_t id,
                                  const Store__ContactGroupOptions *options);
