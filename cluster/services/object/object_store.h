/* SPDX-License-Identifier: Apache-2.0 */
/* Reads configuration objects from the local replica, decoded into their messages.
 *
 * ret_object is the address of a pointer to the kind's struct; the object lives in the arena
 * and has its secrets. Lookups return 1 found, 0 not there; walks 0; all of them ERR_STORAGE or
 * ERR_CORRUPT. No quorum is needed. Users are read through
 * cluster/services/directory/directory_user.h. An expired object stays readable until it is
 * purged: its reader compares the time. Threads: any.
 *
 * The macros take the name of a kind, and check the object's type. The functions behind them
 * are for code that serves several kinds. */
#pragma once

#include "base/util/arena.h"
#include "presenced/store/v1/store.pb-c.h"
#include "proto/rpc/object/object_kind.h"
#include "replication/read/read_object.h"

struct statedb_view;

/* By name, or by "{UUID}" for a kind with an API. A singleton that was never changed is found
 * with its defaults. */
int object_store_read(const struct statedb_view *view, const struct object_kind *kind,
                      struct span name, struct arena *arena, void *ret_object);
#define OBJECT_READ(view, kind, name, arena, ret_object)                                       \
    object_store_read(view, &(kind), name, arena, OBJECT_RET(kind, ret_object))

/* By "uuid" or an OBJECT_UNIQUE field. */
int object_store_find(const struct statedb_view *view, const struct object_kind *kind,
                      const char *field, struct span value, struct arena *arena,
                      void *ret_object);
#define OBJECT_FIND(view, kind, field, value, arena, ret_object)                               \
    object_store_find(view, &(kind), field, value, arena, OBJECT_RET(kind, ret_object))

/* Loops over the objects of a kind, in the order of their names:
 *
 *     OBJECT_EACH (kinds_directory_domain, domain, view, &rc)
 *         add_name(list, domain->name);
 *
 * The loop declares `object`, which is borrowed until the next one. The rules for ret_rc and
 * for the body are those of READ_EACH (read_cursor.h). */
#define OBJECT_EACH(kind, object, view, ret_rc)                                                \
    OBJECT_EACH_FROM (kind, object, view, SPAN(""), SPAN(""), ret_rc)

/* Those whose names begin with prefix, after a name. Either may be empty. */
#define OBJECT_EACH_FROM(kind, object, view, prefix, after, ret_rc)                            \
    OBJECT_LOOP (kind##_type, object, object_store_open(view, &(kind), prefix, after, ret_rc))

/* Those with a value in an OBJECT_INDEXED field. */
#define OBJECT_EACH_WITH(kind, object, view, field, value, ret_rc)                             \
    OBJECT_LOOP (kind##_type, object,                                                          \
                 object_store_open_index(view, &(kind), field, value, ret_rc))

/* The outer loop runs once, and owns the iterator. With a kind that is chosen at run time, use
 * OBJECT_LOOP (void, object, object_store_open(...)). */
#define OBJECT_LOOP(Type, object, open) OBJECT_LOOP_OF(object_store, Type, object, open)
/* NOLINTBEGIN(bugprone-macro-parentheses): the arguments are names in a declaration */
#define OBJECT_LOOP_OF(module, Type, object, open)                                             \
    for (CLEANUP(module##_close) struct module##_iterator object##_it = open;                  \
         !object##_it.has_begun;)                                                              \
        for (const Type *object = module##_next(&object##_it); object;                         \
             object = module##_next(&object##_it))
/* NOLINTEND(bugprone-macro-parentheses) */

struct object_store_iterator {
    const struct object_kind *kind;
    bool has_begun, is_indexed;
    struct read_object_list rows;
    struct read_object_indexed keys; /* instead of rows, if is_indexed */
    struct arena arena;              /* holds one object at a time */
};

struct object_store_iterator object_store_open(const struct statedb_view *view,
                                               const struct object_kind *kind,
                                               struct span prefix, struct span after,
                                               int *ret_rc);
struct object_store_iterator object_store_open_index(const struct statedb_view *view,
                                                     const struct object_kind *kind,
                                                     const char *field, struct span value,
                                                     int *ret_rc);
/* NULL at the end, or on an error. */
const void *object_store_next(struct object_store_iterator *it);
void object_store_close(struct object_store_iterator *it);

/* The same walk with a callback, for a table of kinds or of their hooks (object_edit.h). The
 * object is borrowed; false stops the walk. */
typedef bool (*object_store_fn)(const void *object, void *arg);
int object_store_list(const struct statedb_view *view, const struct object_kind *kind,
                      struct span prefix, struct span after, object_store_fn each, void *arg);

/* All objects of a kind that has few, as an array in the arena. ret_objects: address of a
 * pointer to pointers. */
int object_store_all(const struct statedb_view *view, const struct object_kind *kind,
                     struct arena *arena, void *ret_objects, size_t *ret_count);
/* clang-format off */
#define OBJECT_ALL(view, kind, arena, ret_objects, ret_count)                                  \
    object_store_all(view, &(kind), arena,                                                     \
                     _Generic(***(ret_objects), kind##_type: (ret_objects)), ret_count)
/* clang-format on */

/* A lookup: whether the kind has any object. */
int object_store_any(const struct statedb_view *view, const struct object_kind *kind);

/* Changes whenever an object of the kind does; 0 before the first. One lookup. */
uint64_t object_store_version(const struct statedb_view *view, const struct object_kind *kind);
/* For a cache of the calling thread: it also changes when a read fails on that thread. */
uint64_t object_store_cache_version(const struct statedb_view *view,
                                    const struct object_kind *kind);

/* The key under which a name or an indexed value is stored. */
char *object_store_key(const struct object_kind *kind, struct span name, struct arena *arena);

/* The message of a stored row, or NULL when it is damaged. */
void *object_store_decode(const struct object_kind *kind, const Store__ObjectRow *row,
                          struct arena *arena);
#define OBJECT_DECODE(kind, row, arena)                                                        \
    ((kind##_type *)object_store_decode(&(kind), row, arena))
