/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/core/admin_hooks.h"

#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/hex.h"
#include "base/util/mem.h"

bool admin_hooks_matches(const struct admin_hooks_ask *ask, const char *user,
                         const char *resource)
{
    return (!ask->user || strcmp(ask->user, user) == 0) &&
           (!ask->resource || strcmp(ask->resource, resource) == 0);
}

static char *hooks_copy(const char *text)
{
    return mem_text(text ? text : "", text ? strlen(text) : 0);
}

static void hooks_row_done(struct admin_hooks_session *row)
{
    free(row->key);
    free(row->user);
    free(row->resource);
    free(row->protocol);
    free(row->address);
    free(row->tls);
    free(row->show);
}

static int hooks_by_key(const void *a, const void *b)
{
    const struct admin_hooks_session *one = a, *other = b;
    const int order = strcmp(one->key, other->key);
    return order ? order : one->is_stored - other->is_stored;
}

void admin_hooks_sort(struct admin_hooks_ask *ask)
{
    size_t kept = 0;
    if (ask->row_count > 0)
        qsort(ask->rows, ask->row_count, sizeof(*ask->rows), hooks_by_key);
    for (size_t i = 0; i < ask->row_count; i++) {
        struct admin_hooks_session *row = &ask->rows[i];
        const bool is_repeated = kept > 0 && strcmp(ask->rows[kept - 1].key, row->key) == 0;
        if (!is_repeated && kept < ask->rows_max) {
            ask->rows[kept++] = *row;
        } else {
            ask->has_more |= !is_repeated;
            hooks_row_done(row);
        }
    }
    ask->row_count = kept;
}

/* How the keys of a user's rows compare with a key. 0: that is one of them. */
static int hooks_compare_user(struct span user, const char *key)
{
    const int order = strncmp(user.ptr, key, user.size);
    return order ? order : '/' - (unsigned char)key[user.size];
}

bool admin_hooks_wants(const struct admin_hooks_ask *ask, struct span user)
{
    return (!ask->after || hooks_compare_user(user, ask->after) >= 0) &&
           (!ask->has_more || hooks_compare_user(user, ask->rows[ask->rows_max - 1].key) <= 0);
}

void admin_hooks_add(struct admin_hooks_ask *ask, const struct admin_hooks_session *row)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    char id[2 * ADMIN_HOOKS_ID_SIZE + 1];
    strbuf_printf(&key, "%s/", row->user);
    strbuf_add(&key, hex_write(span_of(row->id, sizeof(row->id)), id));
    if (ask->row_count == 2 * ask->rows_max)
        admin_hooks_sort(ask);
    if ((ask->after && strcmp(key.data, ask->after) <= 0) ||
        (ask->has_more && strcmp(key.data, ask->rows[ask->rows_max - 1].key) > 0))
        return;
    if (ask->row_count == ask->row_capacity) {
        ask->row_capacity = ask->row_capacity ? ask->row_capacity * 2 : 16;
        ask->rows = mem_resized(ask->rows, ask->row_capacity, sizeof(*ask->rows));
    }
    struct admin_hooks_session *copy = &ask->rows[ask->row_count++];
    *copy = *row;
    copy->user = hooks_copy(row->user);
    copy->resource = hooks_copy(row->resource);
    copy->protocol = hooks_copy(row->protocol);
    copy->address = hooks_copy(row->address);
    copy->tls = hooks_copy(row->tls);
    copy->show = hooks_copy(row->show);
    copy->key = hooks_copy(key.data);
}

static void hooks_deliver(struct message *self, void *owner)
{
    struct admin_hooks_ask *ask = CONTAINER_OF(self, struct admin_hooks_ask, message);
    ask->answered(ask, owner);
}

static void hooks_discard(struct message *self)
{
    /* Never called: the originating loop waits for its pending queries before it stops. */
    (void)self;
}

void admin_hooks_answer(struct admin_hooks_ask *ask)
{
    ask->message.deliver = hooks_deliver;
    ask->message.discard = hooks_discard;
    loop_reply(ask->home, &ask->message);
}

static void hooks_deliver_trace(struct message *self, void *owner)
{
    struct admin_hooks_trace *ask = CONTAINER_OF(self, struct admin_hooks_trace, message);
    ask->answered(ask, owner);
}

void admin_hooks_trace_answer(struct admin_hooks_trace *ask)
{
    ask->message.deliver = hooks_deliver_trace;
    ask->message.discard = hooks_discard;
    loop_reply(ask->home, &ask->message);
}

void admin_hooks_ask_done(struct admin_hooks_ask *ask)
{
    for (size_t i = 0; i < ask->row_count; i++)
        hooks_row_done(&ask->rows[i]);
    free(ask->rows);
    ask->rows = NULL;
    ask->row_count = ask->row_capacity = 0;
}
