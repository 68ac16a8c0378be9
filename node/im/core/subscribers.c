/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/core/subscribers.h"

#include <string.h>

#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"
#include "replication/read/read.h"
#include "replication/read/routing.h"

struct subscribers {
    uint32_t size;
    bool has_blocks;
    char names[]; /* each ends with NUL; a final '@' abbreviates the user's domain */
};

struct subscribers_builder {
    struct span user;
    struct strbuf names;
};

static struct span subscribers_shortened(struct span user, struct span contact)
{
    const struct span domain = routing_domain(contact);
    return domain.size < contact.size && span_equal(domain, routing_domain(user))
               ? span_first(contact, contact.size - domain.size)
               : contact;
}

static bool subscribers_add(struct span contact, const Store__RosterRow *row, void *arg)
{
    struct subscribers_builder *b = arg;
    if (row->is_from && contact.size > 0) {
        strbuf_add(&b->names, subscribers_shortened(b->user, contact));
        strbuf_add_byte(&b->names, '\0');
    }
    return true;
}

int subscribers_load(const struct statedb_view *view, struct span user,
                     struct subscribers **ret_subscribers)
{
    struct subscribers_builder b = {.user = user};
    int rc = read_roster_subscriptions(view, user, subscribers_add, &b);
    if (rc >= 0)
        rc = read_has_blocks(view, user);
    if (rc >= 0) {
        struct subscribers *s = mem_zeroed(1, sizeof(*s) + b.names.size);
        s->size = (uint32_t)b.names.size;
        s->has_blocks = rc == 1;
        if (s->size)
            memcpy(s->names, b.names.data, s->size);
        *ret_subscribers = s;
    }
    strbuf_done(&b.names);
    return rc < 0 ? rc : 0;
}

bool subscribers_has_blocks(const struct subscribers *s)
{
    return s->has_blocks;
}

void subscribers_each(const struct subscribers *s, struct span user, subscribers_fn each,
                      void *arg)
{
    CLEANUP(strbuf_done) struct strbuf contact = {0};
    const struct span domain = routing_domain(user);
    for (size_t at = 0; at < s->size;) {
        const struct span name = span_text(s->names + at);
        at += name.size + 1;
        strbuf_clear(&contact);
        strbuf_add(&contact, name);
        if (name.ptr[name.size - 1] == '@')
            strbuf_add(&contact, domain);
        each(strbuf_span(&contact), arg);
    }
}

bool subscribers_has(const struct subscribers *s, struct span user, struct span contact)
{
    const struct span wanted = subscribers_shortened(user, contact);
    for (size_t at = 0; at < s->size;) {
        const struct span name = span_text(s->names + at);
        if (span_equal(name, wanted))
            return true;
        at += name.size + 1;
    }
    return false;
}
