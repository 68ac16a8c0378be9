/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/ext/vcard.h"

#include "base/util/utf8.h"
#include "proto/xmpp/core/xmpp_ns.h"

static struct span vcard_field(const struct xml_node *parent, const char *name,
                               struct arena *arena)
{
    const struct xml_node *field = parent ? xml_node_child(parent, name, XMPP_NS_VCARD) : NULL;
    return field ? utf8_cut(xml_node_text(field, arena), VCARD_FIELD_MAX) : SPAN("");
}

void vcard_read(const struct xml_node *element, struct arena *arena, struct vcard *ret_vcard)
{
    const struct xml_node *n = xml_node_child(element, "N", XMPP_NS_VCARD);
    const struct xml_node *email = xml_node_child(element, "EMAIL", XMPP_NS_VCARD);
    struct vcard v = {.name = vcard_field(element, "FN", arena),
                      .given = vcard_field(n, "GIVEN", arena),
                      .family = vcard_field(n, "FAMILY", arena),
                      .nick = vcard_field(element, "NICKNAME", arena),
                      .email = vcard_field(email, "USERID", arena)};

    if (email && v.email.size == 0) /* some clients omit <USERID/> */
        v.email = vcard_field(element, "EMAIL", arena);
    const struct span fields[] = {v.name, v.given, v.family, v.nick, v.email};
    for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++)
        search_words_add(&v.words, fields[i], arena);
    *ret_vcard = v;
}
