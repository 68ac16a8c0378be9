/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/pep/pep_batch.h"

#include <stdint.h>
#include <string.h>

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "base/util/utf8.h"
#include "cluster/services/directory/directory_profile.h"
#include "node/im/core/packet.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "proto/rpc/rpc_message.h"
#include "proto/xml/xml_reader.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/pubsub_stanza.h"
#include "proto/xmpp/ext/vcard.h"
#include "replication/apply/user/apply_item.h"
#include "replication/read/read_item.h"

bool pep_batch_is_hidden(struct span node)
{
    return span_is(node, PEP_BATCH_VCARD) || span_is(node, PEP_BATCH_PRIVATE) ||
           directory_profile_is_photo(node);
}

struct span pep_batch_private_id(struct arena *arena, const struct xml_node *element)
{
    CLEANUP(strbuf_done) struct strbuf id = {0};

    strbuf_printf(&id, "{%.*s}%.*s", SPAN_ARG(element->ns), SPAN_ARG(element->name));
    return arena_copy(arena, utf8_cut(strbuf_span(&id), PUBSUB_STANZA_NAME_MAX));
}

static char *pep_batch_text(struct pep_batch *s, struct span text)
{
    return packet_borrowed(span_is_none(text) ? text : arena_copy(s->arena, text));
}

Store__ItemStep *pep_batch_add(struct pep_batch *s, Store__ItemStep__Kind kind,
                               struct span node, struct span item)
{
    if (s->count == s->capacity) {
        Store__ItemStep **former = s->steps;
        s->capacity = s->capacity ? 2 * s->capacity : 4;
        s->steps = arena_zeroed(s->arena, s->capacity * sizeof(void *));
        if (s->count)
            memcpy((void *)s->steps, (void *)former, s->count * sizeof(void *));
    }
    Store__ItemStep *step = RPC_MESSAGE_NEW(s->arena, store__item_step);
    step->kind = kind;
    step->node = pep_batch_text(s, node);
    step->item = pep_batch_text(s, item);
    s->steps[s->count++] = step;
    return step;
}

Store__ItemStep *pep_batch_publish(struct pep_batch *s, struct span node, struct span item,
                                   const struct xml_node *payload)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    Store__ItemStep *step = pep_batch_add(s, STORE__ITEM_STEP__KIND__PUBLISH, node, item);

    pubsub_stanza_format_payload(&bytes, payload);
    const struct span copy = arena_copy(s->arena, strbuf_span(&bytes));
    step->payload = (ProtobufCBinaryData){copy.size, (uint8_t *)packet_borrowed(copy)};
    return step;
}

struct xml_node *pep_batch_content(struct arena *arena, struct span bytes)
{
    const struct xml_reader_limits limits = xml_reader_limits_rewritten(bytes.size);
    struct xml_node *parent = NULL;

    return xml_reader_fragment(bytes, SPAN(XMPP_NS_CLIENT), &limits, arena, &parent) == 0
               ? parent
               : NULL;
}

struct xml_node *pep_batch_element(struct arena *arena, struct span payload)
{
    const struct xml_node *parent = pep_batch_content(arena, payload);
    return parent ? xml_node_child(parent, NULL, NULL) : NULL;
}

struct xml_node *pep_batch_stored(const struct statedb_view *view, struct span owner,
                                  struct span node, struct span id, struct arena *arena)
{
    READ_OWNED Store__ItemRow *row = NULL;

    if (read_item(view, owner, node, id, &row) != 1)
        return NULL;
    const struct span payload = arena_copy(arena, span_of(row->payload.data, row->payload.len));
    return pep_batch_element(arena, payload);
}

void pep_batch_hide(struct pep_batch *s, struct span node, struct span item,
                    struct span payload)
{
    Store__ItemStep *step = pep_batch_add(s, STORE__ITEM_STEP__KIND__PUBLISH, node, item);
    Store__ItemOptions *options = RPC_MESSAGE_NEW(s->arena, store__item_options);

    options->fields = APPLY_ITEM_ACCESS | APPLY_ITEM_ITEMS_MAX;
    options->access = STORE__ITEM_ACCESS__ACCESS_WHITELIST;
    options->items_max = UINT32_MAX;
    step->options = options;
    step->payload = (ProtobufCBinaryData){payload.size, (uint8_t *)packet_borrowed(payload)};
    step->is_silent = true;
}

void pep_batch_introduce(struct pep_batch *s, const struct xml_node *vcard)
{
    struct vcard v;
    Store__Person *person = RPC_MESSAGE_NEW(s->arena, store__person);

    vcard_read(vcard, s->arena, &v);
    person->name = pep_batch_text(s, v.name);
    person->given = pep_batch_text(s, v.given);
    person->family = pep_batch_text(s, v.family);
    person->nick = pep_batch_text(s, v.nick);
    person->email = pep_batch_text(s, v.email);
    person->words = arena_zeroed(s->arena, SEARCH_WORDS_MAX * sizeof(char *));
    for (size_t i = 0; i < v.words.count; i++)
        person->words[person->n_words++] = pep_batch_text(s, v.words.words[i]);
    s->person = person;
}

void pep_batch_commit(struct xmpp_iq *iq, const struct pep_batch *s, struct span ticket,
                      session_done_fn done)
{
    Store__ItemsChange change = STORE__ITEMS_CHANGE__INIT;

    change.steps = s->steps;
    change.n_steps = s->count;
    change.person = iq->xmpp->is_guest ? NULL : s->person; /* its name has the mark */
    change.pubsub = s->pubsub;
    session_change_items(iq->xmpp->session, iq->n, &change, ticket, done);
}
