/* SPDX-License-Identifier: Apache-2.0 */
/* Reads of configuration objects (object_store.proto), undecoded.
 *
 * All rows are in the column family `mentions`, which witnesses do not keep.
 * docs/internals/keyspace.md lists their keys. Ownership, threads and errors as in read.h. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "presenced/store/v1/store.pb-c.h"
#include "replication/read/read_cursor.h"
#include "replication/state/keyspace_tag.h"

struct statedb_view;

enum {
    /* The kinds that the applier treats specially. */
    READ_OBJECT_DOMAIN = 1,      /* key: the prepared domain */
    READ_OBJECT_USER = 2,        /* key: the bare address */
    READ_OBJECT_REVOCATION = 42, /* key: see grant_revocation.c */
    READ_OBJECT_LINE = 105,
    READ_OBJECT_RULE = 130,
    READ_OBJECT_AUDIT = 143,       /* name: see audit_row_name() */
    READ_OBJECT_PUSH_DEVICE = 202, /* key: the bare address, '/' and a suffix */
    READ_OBJECT_WEBHOOK = 250,
    READ_OBJECT_INVITATION = 290,  /* read_invitation.h */
    READ_OBJECT_USER_NAME = 1000,  /* unique index: a user's names, as addresses */
    READ_OBJECT_UUID = 2,          /* the unique index that every kind has */
    READ_OBJECT_USER_NUMBER = 20,  /* index: the telephone number */
    READ_OBJECT_USER_LDAP_ID = 31, /* unique index */
    READ_OBJECT_LINE_USER = 13,    /* index: the addresses of a line's users */
};

/* Key encoders: the first clears `key` and writes the tag; the second appends number, text,
 * NUL. */
void read_object_key_begin(struct strbuf *key, uint32_t group, enum keyspace_object tag);
void read_object_key_add(struct strbuf *key, uint32_t number, struct span text);

int read_object(const struct statedb_view *view, uint32_t kind, struct span key,
                Store__ObjectRow **ret_row);
int read_object_exists(const struct statedb_view *view, uint32_t kind, struct span key);

/* The objects whose keys begin with prefix, in key order, after a key (empty: from the first).
 */
struct read_object_list {
    struct read_cursor cursor;
    size_t key_offset; /* of the object's key in a row's key */
    struct span key;
    const Store__ObjectRow *row;
};
struct read_object_list read_object_list_open(const struct statedb_view *view, uint32_t kind,
                                              struct span prefix, struct span after,
                                              int *ret_rc);
bool read_object_list_next(struct read_object_list *it);

/* Sets ret_key to the key of the object that has a value in a unique index. */
int read_object_unique(const struct statedb_view *view, uint32_t kind, uint32_t index,
                       struct span value, struct strbuf *ret_key);

/* The keys of the objects that have a value in a non-unique index. */
struct read_object_indexed {
    struct read_cursor cursor;
    size_t key_offset; /* of the object's key in a row's key */
    struct span key;
};
struct read_object_indexed read_object_indexed_open(const struct statedb_view *view,
                                                    uint32_t kind, uint32_t index,
                                                    struct span value, int *ret_rc);
bool read_object_indexed_next(struct read_object_indexed *it);

/* Log index of the last change of any object of the kind; 0 when there was none, or on an
 * error. One lookup: a cache compares it to learn that it is stale. */
uint64_t read_object_version(const struct statedb_view *view, uint32_t kind);
