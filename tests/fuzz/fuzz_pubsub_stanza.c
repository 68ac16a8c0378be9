/* SPDX-License-Identifier: Apache-2.0 */
/* Any element as a request to an account's nodes, and as what a client says it can: bounds
 * hold, options come back as they were shown, and a payload means the same in another place. */
#include <assert.h>

#include "proto/xml/xml_reader.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/ext/avatar.h"
#include "proto/xmpp/ext/bookmarks.h"
#include "proto/xmpp/ext/caps.h"
#include "proto/xmpp/ext/pubsub_admin.h"
#include "proto/xmpp/ext/pubsub_stanza.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static struct xml_node *read_again(struct arena *arena, struct span bytes)
{
    struct xml_node *parent = NULL;
    struct xml_reader_limits wide = xml_reader_limits_standard;
    wide.element_size = wide.tag_size = 1U << 20;
    wide.depth += 8;
    assert(xml_reader_fragment(arena_copy(arena, bytes), SPAN("jabber:client"), &wide, arena,
                               &parent) == 0);
    return xml_node_child(parent, NULL, NULL);
}

static void check_options(struct arena *arena, const struct pubsub_stanza_options *o)
{
    struct pubsub_stanza again = {0};
    struct pubsub_stanza_refusal refusal;
    const int rc = pubsub_stanza_parse(pubsub_stanza_configuration(arena, SPAN("n"), o), true,
                                       arena, &again, &refusal);
    const struct pubsub_stanza_options *p = &again.options;
    const bool is_same = p->access == o->access && p->last == o->last &&
                         p->items_max == o->items_max && p->is_volatile == o->is_volatile &&
                         p->group_count == o->group_count;
    assert(rc == 0 && is_same);
}

static void check_payload(struct arena *arena, const struct xml_node *payload)
{
    struct strbuf bytes = {0}, out = {0};
    pubsub_stanza_format_payload(&bytes, payload);
    xml_writer_node(&out,
                    pubsub_stanza_event(arena, PUBSUB_STANZA_PUBLISH, SPAN("n"), SPAN("1"),
                                        strbuf_span(&bytes)),
                    SPAN("jabber:client"));
    const struct xml_node *event = read_again(arena, strbuf_span(&out));
    assert(xml_node_equal(event->first_child->first_child->first_child, payload));
    strbuf_done(&bytes);
    strbuf_done(&out);
}

static void check_items(struct arena *arena, const struct pubsub_stanza *r)
{
    for (size_t i = 0; i < r->item_count; i++) {
        const bool is_named = r->items[i].id.size > 0;
        if (r->kind == PUBSUB_STANZA_PUBLISH)
            check_payload(arena, r->items[i].payload);
        else
            assert(is_named);
    }
}

static void check_request(struct arena *arena, const struct xml_node *n, bool is_set)
{
    struct pubsub_stanza r = {0};
    struct pubsub_stanza_refusal refusal = {.condition = STANZA_ERROR_CONDITIONS};
    const int rc = pubsub_stanza_parse(n, is_set, arena, &r, &refusal);
    if (rc < 0) {
        (void)pubsub_stanza_error(arena, &refusal); /* has a condition, or it aborts */
        return;
    }
    const bool has_name = r.node.size > 0 || r.kind == PUBSUB_STANZA_DEFAULTS;
    const bool is_bounded =
        r.item_count <= PUBSUB_STANZA_ITEMS_MAX && r.node.size <= PUBSUB_STANZA_NAME_MAX;
    assert(has_name && is_bounded);
    check_items(arena, &r);
    check_options(arena, &r.options);
}

static void check_admin(struct arena *arena, const struct xml_node *n, bool is_set)
{
    struct pubsub_admin r = {0};
    struct pubsub_stanza_refusal refusal = {.condition = STANZA_ERROR_CONDITIONS};
    enum pubsub_admin_model model;
    const int rc = pubsub_admin_parse(n, is_set, arena, &r, &refusal);
    if (rc < 0)
        (void)pubsub_stanza_error(arena, &refusal);
    for (size_t i = 0; rc == 1 && i < r.entry_count; i++) {
        assert(r.entries[i].address.size > 0 && i < PUBSUB_STANZA_ITEMS_MAX);
        pubsub_admin_add(arena, pubsub_admin_list(arena, &r), &r.entries[i]);
    }
    if (pubsub_admin_parse_model(n, arena, &model))
        assert(model <= PUBSUB_ADMIN_MODEL_UNSET);
}

static void check_caps(struct arena *arena, const struct xml_node *n)
{
    struct strbuf options = {0};
    struct caps caps = {.hash = SPAN("sha-1"), .ver = SPAN("")};
    assert(!caps_verify(n, &caps, arena));
    caps_interests(n, &options);
    assert(options.size == 0 || options.data[options.size - 1] == '\0');
    strbuf_done(&options);
    if (caps_find(n, &caps))
        assert(caps.ver.size > 0 && caps_request(arena, &caps, SPAN("d"), SPAN("a@d/r")));
}

static void check_conversions(struct arena *arena, struct xml_node *n)
{
    struct avatar photo = {0}, named = {0};
    struct xml_node *storage = xml_node_new(arena, "storage", BOOKMARKS_STORAGE);
    if (avatar_photo(n, arena, &photo))
        assert(avatar_named(avatar_metadata(arena, &photo), &named) &&
               span_equal(named.id, photo.id));
    const struct xml_node *item = bookmarks_item(arena, n, NULL);
    bookmarks_add(arena, storage, SPAN("r@c"), item);
    assert(bookmarks_equal(arena, bookmarks_item(arena, storage->first_child, NULL), item));
    (void)avatar_mark(arena, n, SPAN("1"));
    assert(!avatar_mark(arena, n, SPAN("1")));
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct arena arena = {0};
    struct xml_node *parent = NULL;
    if (size <= 8192 &&
        xml_reader_fragment(span_of(bytes, size), SPAN("http://jabber.org/protocol/pubsub"),
                            &xml_reader_limits_standard, &arena, &parent) == 0) {
        struct xml_node *n = xml_node_child(parent, NULL, NULL);
        for (; n; n = xml_node_next(n, NULL, NULL)) {
            check_request(&arena, n, false);
            check_request(&arena, n, true);
            check_admin(&arena, n, false);
            check_admin(&arena, n, true);
            check_caps(&arena, n);
            check_conversions(&arena, n);
        }
    }
    arena_done(&arena);
    return 0;
}
