/* SPDX-License-Identifier: Apache-2.0 */
#define OPENSSL_SUPPRESS_DEPRECATED /* see muc_presence_occupant_id() */
#include "proto/xmpp/muc/muc_presence.h"

#include <openssl/sha.h>

#include "base/util/base64.h"
#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/err.h"
#include "base/util/strbuf.h"
#include "proto/xmpp/core/stanza_error.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/core/xmpp_time.h"

/* ---- To a room -------------------------------------------------------------------------- */

/* A limit that is absent or not a number is no limit. */
static uint32_t muc_history_number(const struct xml_node *history, const char *name)
{
    uint32_t number = 0;
    return decimal_u32(xml_node_attr(history, name), &number) < 0 ? UINT32_MAX : number;
}

/* The limits are only a wish, so a wrong one does not cost the join. A time without the zone
 * that XEP-0082 requires is in UTC. */
static struct muc_presence_history muc_history_parse(const struct xml_node *history,
                                                     uint64_t now_us)
{
    CLEANUP(strbuf_done) struct strbuf in_utc = {0};
    const struct span since = xml_node_attr(history, "since");
    const uint32_t seconds = muc_history_number(history, "seconds");
    const uint64_t ago_us = (uint64_t)seconds * 1000000;
    struct muc_presence_history h = {.stanzas = muc_history_number(history, "maxstanzas"),
                                     .chars = muc_history_number(history, "maxchars")};

    if (since.size > 0 && xmpp_time_parse(since, &h.since_us) < 0) {
        strbuf_printf(&in_utc, "%.*sZ", SPAN_ARG(since));
        if (xmpp_time_parse(strbuf_span(&in_utc), &h.since_us) < 0)
            h.since_us = 0;
    }
    if (seconds != UINT32_MAX && ago_us < now_us && now_us - ago_us > h.since_us)
        h.since_us = now_us - ago_us;
    return h;
}

struct muc_presence_join muc_presence_parse(const struct stanza *presence, struct arena *arena,
                                            uint64_t now_us)
{
    struct muc_presence_join join = {.password = SPAN_NONE,
                                     .history = {.stanzas = UINT32_MAX, .chars = UINT32_MAX}};
    const struct xml_node *x = xml_node_child(presence->node, "x", XMPP_NS_MUC);

    if (x) {
        const struct xml_node *password = xml_node_child(x, "password", XMPP_NS_MUC);
        const struct xml_node *history = xml_node_child(x, "history", XMPP_NS_MUC);
        if (history)
            join.history = muc_history_parse(history, now_us);
        join.is_joining = true;
        join.is_existing = xml_node_child(x, "existing", "urn:presenced:inbox:0") != NULL;
        join.password = password ? xml_node_text(password, arena) : SPAN_NONE;
    }
    return join;
}

bool muc_presence_is_nick(struct span nick)
{
    for (size_t i = 0; i < nick.size; i++)
        if (nick.ptr[i] != ' ')
            return true;
    return false;
}

size_t muc_presence_strip(struct xml_node *stanza)
{
    return xml_node_remove_all(stanza, "x", XMPP_NS_MUC) +
           xml_node_remove_all(stanza, "x", XMPP_NS_MUC_USER) +
           xml_node_remove_all(stanza, "occupant-id", XMPP_NS_OCCUPANT_ID);
}

/* ---- From a room ------------------------------------------------------------------------ */

struct xml_node *muc_presence_add(struct arena *arena, struct xml_node *stanza,
                                  const struct muc_presence_item *item)
{
    struct xml_node *x = xml_node_add_new(arena, stanza, "x", XMPP_NS_MUC_USER);
    struct xml_node *n = xml_node_add_new(arena, x, "item", XMPP_NS_MUC_USER);

    xml_node_set(arena, n, "affiliation", span_text(muc_affiliation_name(item->affiliation)));
    xml_node_set(arena, n, "role", span_text(muc_role_name(item->role)));
    xml_node_set(arena, n, "jid", item->address);
    xml_node_set(arena, n, "nick", item->nick);
    if (item->actor.size)
        xml_node_set(arena, xml_node_add_new(arena, n, "actor", XMPP_NS_MUC_USER), "nick",
                     item->actor);
    muc_add_reason(arena, n, item->reason);
    muc_add_status(arena, x, item->status);
    return x;
}

void muc_presence_add_destroy(struct arena *arena, struct xml_node *x, struct span alternate,
                              struct span reason)
{
    struct xml_node *destroy = xml_node_add_new(arena, x, "destroy", XMPP_NS_MUC_USER);
    xml_node_set(arena, destroy, "jid", alternate.size ? alternate : SPAN_NONE);
    muc_add_reason(arena, destroy, reason);
}

void muc_presence_add_id(struct arena *arena, struct xml_node *stanza, struct span occupant_id)
{
    xml_node_set(arena, xml_node_add_new(arena, stanza, "occupant-id", XMPP_NS_OCCUPANT_ID),
                 "id", occupant_id);
}

static void muc_presence_hash(struct span first, struct span second, uint8_t *out)
{
    SHA256_CTX context;
    SHA256_Init(&context);
    SHA256_Update(&context, first.ptr, first.size);
    SHA256_Update(&context, second.ptr, second.size);
    SHA256_Final(out, &context);
}

/* HMAC-SHA-256 (RFC 2104) with the secret's hash as its key. Every presence in a room needs
 * one, and OpenSSL's newer interfaces spend most of their time on lookups and allocations. */
struct span muc_presence_occupant_id(struct arena *arena, struct span secret,
                                     struct span address)
{
    uint8_t inner[SHA256_CBLOCK] = {0}, outer[SHA256_CBLOCK], mac[SHA256_DIGEST_LENGTH];
    struct strbuf text = {0};

    muc_presence_hash(secret, SPAN(""), inner);
    for (size_t i = 0; i < sizeof(inner); i++) {
        outer[i] = inner[i] ^ 0x5c;
        inner[i] ^= 0x36;
    }
    muc_presence_hash(span_of(inner, sizeof(inner)), address, mac);
    muc_presence_hash(span_of(outer, sizeof(outer)), span_of(mac, sizeof(mac)), mac);
    base64_encode(&text, span_of(mac, sizeof(mac)));
    const struct span id = arena_copy(arena, strbuf_span(&text));
    strbuf_done(&text);
    return id;
}

/* RFC 5122, 2.2: the IRI of a room, for joining it. */
static void muc_presence_write_iri(struct span room, struct strbuf *out)
{
    strbuf_add_text(out, "xmpp:");
    for (size_t i = 0; i < room.size; i++)
        if (strchr("#%?[\\]^`{|}", room.ptr[i]) && i < span_index(room, '@'))
            strbuf_printf(out, "%%%02X", (unsigned)room.ptr[i]);
        else
            strbuf_add_byte(out, room.ptr[i]);
    strbuf_add_text(out, "?join");
}

struct xml_node *muc_presence_gone(struct arena *arena, struct span alternate,
                                   struct span reason)
{
    CLEANUP(strbuf_done) struct strbuf iri = {0};
    struct xml_node *error = stanza_error_node(arena, STANZA_ERROR_GONE,
                                               reason.size ? arena_text(arena, reason) : NULL);

    if (alternate.size) {
        muc_presence_write_iri(alternate, &iri);
        xml_node_add_text(arena, error->first_child, arena_copy(arena, strbuf_span(&iri)));
    }
    return error;
}
