/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/object/object_store.h"

#include "base/sys/failed_read.h"
#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "proto/rpc/object/object_rules.h"

char *object_store_key(const struct object_kind *kind, struct span name, struct arena *arena)
{
    return kind->noun ? object_rules_fold(name, arena)
                      : arena_text(arena, name.size ? name : SPAN(""));
}

void *object_store_decode(const struct object_kind *kind, const Store__ObjectRow *row,
                          struct arena *arena)
{
    ProtobufCAllocator allocator = {arena_on_allocate, arena_on_free, arena};
    void *object =
        protobuf_c_message_unpack(kind->type, &allocator, row->data.len, row->data.data);

    if (!object) {
        failed_read_note();
        return NULL;
    }
    *object_value_name(object) = arena_text(arena, span_text(row->name));
    *object_value_uuid(object) = arena_text(arena, span_text(row->uuid));
    *object_value_version(object) = row->version;
    return object;
}

static int store_read_key(const struct statedb_view *view, const struct object_kind *kind,
                          struct span key, struct arena *arena, void *ret_object)
{
    READ_OWNED Store__ObjectRow *row = NULL;
    const int rc = read_object(view, kind->id, key, &row);

    if (rc != 1)
        return rc;
    void *object = object_store_decode(kind, row, arena);
    memcpy(ret_object, &object, sizeof(object));
    return object ? 1 : ERR_CORRUPT;
}

int object_store_read(const struct statedb_view *view, const struct object_kind *kind,
                      struct span name, struct arena *arena, void *ret_object)
{
    if (object_kind_is_singleton(kind)) {
        void *defaults = object_rules_new(kind, arena);
        memcpy(ret_object, &defaults, sizeof(defaults));
        const int rc =
            store_read_key(view, kind, SPAN(OBJECT_SINGLETON_NAME), arena, ret_object);
        return rc < 0 ? rc : 1;
    }
    if (span_index(name, '\0') < name.size)
        return 0;
    if (kind->noun && name.size > 2 && name.ptr[0] == '{' && name.ptr[name.size - 1] == '}')
        return object_store_find(view, kind, "uuid", span_of(name.ptr + 1, name.size - 2),
                                 arena, ret_object);
    return store_read_key(view, kind, span_text(object_store_key(kind, name, arena)), arena,
                          ret_object);
}

static uint32_t store_index(const struct object_kind *kind, const char *field)
{
    return protobuf_c_message_descriptor_get_field_by_name(kind->type, field)->id;
}

int object_store_find(const struct statedb_view *view, const struct object_kind *kind,
                      const char *field, struct span value, struct arena *arena,
                      void *ret_object)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    if (span_index(value, '\0') < value.size)
        return 0;
    const int rc = read_object_unique(view, kind->id, store_index(kind, field),
                                      span_text(object_store_key(kind, value, arena)), &key);
    return rc == 1 ? store_read_key(view, kind, strbuf_span(&key), arena, ret_object) : rc;
}

struct object_store_iterator object_store_open(const struct statedb_view *view,
                                               const struct object_kind *kind,
                                               struct span prefix, struct span after,
                                               int *ret_rc)
{
    CLEANUP(arena_done) struct arena keys = {0};
    return (struct object_store_iterator){
        .kind = kind,
        .rows = read_object_list_open(view, kind->id,
                                      span_text(object_store_key(kind, prefix, &keys)),
                                      span_text(object_store_key(kind, after, &keys)), ret_rc)};
}

struct object_store_iterator object_store_open_index(const struct statedb_view *view,
                                                     const struct object_kind *kind,
                                                     const char *field, struct span value,
                                                     int *ret_rc)
{
    CLEANUP(arena_done) struct arena keys = {0};
    struct object_store_iterator it = {.kind = kind, .is_indexed = true};

    if (span_index(value, '\0') < value.size)
        it.keys.cursor = read_cursor_empty(view, ret_rc);
    else
        it.keys =
            read_object_indexed_open(view, kind->id, store_index(kind, field),
                                     span_text(object_store_key(kind, value, &keys)), ret_rc);
    return it;
}

const void *object_store_next(struct object_store_iterator *it)
{
    const void *object = NULL;

    it->has_begun = true;
    arena_reset(&it->arena);
    if (it->is_indexed) {
        struct read_cursor *cursor = &it->keys.cursor;
        while (!object && read_object_indexed_next(&it->keys))
            (void)read_cursor_check(cursor, store_read_key(cursor->view, it->kind, it->keys.key,
                                                           &it->arena, &object));
    } else if (read_object_list_next(&it->rows)) {
        object = object_store_decode(it->kind, it->rows.row, &it->arena);
        (void)read_cursor_check(&it->rows.cursor, object ? 0 : ERR_CORRUPT);
    }
    return object;
}

void object_store_close(struct object_store_iterator *it)
{
    read_cursor_done(it->is_indexed ? &it->keys.cursor : &it->rows.cursor);
    arena_done(&it->arena);
}

int object_store_list(const struct statedb_view *view, const struct object_kind *kind,
                      struct span prefix, struct span after, object_store_fn each, void *arg)
{
    int rc = 0;
    OBJECT_LOOP (void, object, object_store_open(view, kind, prefix, after, &rc))
        if (!each(object, arg))
            break;
    return rc;
}

int object_store_all(const struct statedb_view *view, const struct object_kind *kind,
                     struct arena *arena, void *ret_objects, size_t *ret_count)
{
    CLEANUP(strbuf_done) struct strbuf array = {0};
    int rc = 0;

    READ_EACH (read_object_list, it, view, kind->id, SPAN(""), SPAN(""), &rc) {
        const void *object = object_store_decode(kind, it.row, arena);
        if (!object) {
            rc = ERR_CORRUPT;
            break;
        }
        strbuf_add(&array, span_of(&object, sizeof(object)));
    }
    const struct span pointers = strbuf_span(&array);
    const void *objects =
        memcpy(arena_zeroed(arena, pointers.size), pointers.ptr, pointers.size);
    memcpy(ret_objects, &objects, sizeof(objects));
    *ret_count = pointers.size / sizeof(void *);
    return rc;
}

int object_store_any(const struct statedb_view *view, const struct object_kind *kind)
{
    int rc = 0;
    OBJECT_LOOP (void, object, object_store_open(view, kind, SPAN(""), SPAN(""), &rc))
        return 1;
    return rc;
}

uint64_t object_store_version(const struct statedb_view *view, const struct object_kind *kind)
{
    return read_object_version(view, kind->id);
}

uint64_t object_store_cache_version(const struct statedb_view *view,
                                    const struct object_kind *kind)
{
    const uint64_t version = object_store_version(view, kind);
    return version + failed_read_mark();
}
