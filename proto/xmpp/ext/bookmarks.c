/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/ext/bookmarks.h"

static const char *const bookmarks_texts[] = {"nick", "password"};

/* Copies name, nick and password from one form to the other. */
static void bookmarks_copy(struct arena *arena, const struct xml_node *from,
                           struct xml_node *to)
{
    xml_node_set(arena, to, "name", xml_node_attr(from, "name"));
    for (size_t i = 0; i < COUNT_OF(bookmarks_texts); i++) {
        const struct xml_node *text = xml_node_child(from, bookmarks_texts[i], NULL);
        if (text)
            xml_node_add_leaf(arena, to, bookmarks_texts[i], xml_node_text(text, arena));
    }
}

static bool bookmarks_is_joined(const struct xml_node *n)
{
    const struct span autojoin = xml_node_attr(n, "autojoin");
    return span_is(autojoin, "1") || span_is(autojoin, "true");
}

void bookmarks_add(struct arena *arena, struct xml_node *storage, struct span jid,
                   const struct xml_node *item)
{
    struct xml_node *conference =
        xml_node_add_new(arena, storage, "conference", BOOKMARKS_STORAGE);
    xml_node_set(arena, conference, "jid", jid);
    xml_node_set(arena, conference, "autojoin",
                 bookmarks_is_joined(item) ? SPAN("true") : SPAN("false"));
    bookmarks_copy(arena, item, conference);
}

struct xml_node *bookmarks_item(struct arena *arena, const struct xml_node *conference,
                                const struct xml_node *former)
{
    struct xml_node *item = xml_node_new(arena, "conference", BOOKMARKS_NODE);
    const struct xml_node *extensions =
        former ? xml_node_child(former, "extensions", BOOKMARKS_NODE) : NULL;

    if (bookmarks_is_joined(conference))
        xml_node_set(arena, item, "autojoin", SPAN("true"));
    bookmarks_copy(arena, conference, item);
    if (extensions)
        xml_node_add(item, xml_node_copy(arena, extensions));
    return item;
}

static struct span bookmarks_text(struct arena *arena, const struct xml_node *n,
                                  const char *name)
{
    const struct xml_node *text = xml_node_child(n, name, BOOKMARKS_NODE);
    return text ? xml_node_text(text, arena) : SPAN("");
}

bool bookmarks_equal(struct arena *arena, const struct xml_node *a, const struct xml_node *b)
{
    if (bookmarks_is_joined(a) != bookmarks_is_joined(b) ||
        !span_equal(xml_node_attr(a, "name"), xml_node_attr(b, "name")))
        return false;
    for (size_t i = 0; i < COUNT_OF(bookmarks_texts); i++)
        if (!span_equal(bookmarks_text(arena, a, bookmarks_texts[i]),
                        bookmarks_text(arena, b, bookmarks_texts[i])))
            return false;
    return true;
}
