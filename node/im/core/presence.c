/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/core/presence.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/util/mem.h"
#include "base/util/span.h"

enum { SPANS = 5 }; /* span fields in a presence */

struct presence *presence_new(const struct presence *fields)
{
    struct presence *p =
        mem_zeroed(1, sizeof(*p) + fields->from.size + fields->to.size + fields->id.size +
                          fields->lang.size + fields->body.size + SPANS);
    *p = *fields;
    p->ref_count = 1;
    p->rendering = NULL;
    char *at = (char *)(p + 1);
    at = span_place(at, &p->from);
    at = span_place(at, &p->to);
    at = span_place(at, &p->id);
    at = span_place(at, &p->lang);
    span_place(at, &p->body);
    return p;
}

struct presence *presence_ref(struct presence *p)
{
    p->ref_count++;
    return p;
}

void presence_unref(struct presence *p)
{
    if (!p)
        return;
    assert(p->ref_count > 0);
    if (--p->ref_count > 0)
        return;
    free(p->rendering);
    free(p);
}

static const char *const presence_temporary_names[] = {[PRESENCE_ORDINARY] = "",
                                                       [PRESENCE_TEMPORARY] = "temporary",
                                                       [PRESENCE_TEMPORARY_END] =
                                                           "temporary-end"};

const char *presence_temporary_name(enum presence_temporary temporary)
{
    return presence_temporary_names[temporary];
}

enum presence_temporary presence_temporary_of(const char *name)
{
    for (enum presence_temporary t = PRESENCE_TEMPORARY; t <= PRESENCE_TEMPORARY_END; t++)
        if (strcmp(name, presence_temporary_names[t]) == 0)
            return t;
    return PRESENCE_ORDINARY;
}

struct presence *presence_of_row(const Store__FeedRow *row, struct span to)
{
    static const enum presence_kind kinds[] = {
        [STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK] = PRESENCE_SUBSCRIBE,
        [STORE__SUBSCRIBE_KIND__SUBSCRIBE_GRANT] = PRESENCE_SUBSCRIBED,
        [STORE__SUBSCRIBE_KIND__SUBSCRIBE_CANCEL] = PRESENCE_UNSUBSCRIBE,
        [STORE__SUBSCRIBE_KIND__SUBSCRIBE_DENY] = PRESENCE_UNSUBSCRIBED,
    };
    if (row->subscription < STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK ||
        row->subscription > STORE__SUBSCRIBE_KIND__SUBSCRIBE_DENY)
        return NULL;
    const struct presence fields = {
        .kind = kinds[row->subscription],
        .from = span_text(row->contact),
        .to = to,
        .body = span_of(row->body.data ? (const char *)row->body.data : "", row->body.len)};
    return presence_new(&fields);
}
