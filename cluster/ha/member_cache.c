/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/ha/member_cache.h"

#include <inttypes.h>

#include "base/net/dial.h"
#include "base/net/name_lookup.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "cluster/pki/node_file.h"

static struct span member_cache_take(struct span *text, char end)
{
    const struct span word = span_first(*text, span_index(*text, end));
    *text = span_from(*text, word.size + 1);
    return word;
}

static bool member_cache_parse_line(struct span line, struct arena *arena,
                                    struct links_peer *peer)
{
    uint32_t port = 0;
    const char **addresses = arena_zeroed(arena, DIAL_ADDRESSES_MAX * sizeof(*addresses));
    *peer = (struct links_peer){.addresses = addresses};
    if (decimal_u64(member_cache_take(&line, ' '), &peer->id) < 0 || peer->id == 0 ||
        decimal_u32(member_cache_take(&line, ' '), &port) < 0 || port == 0 || port > UINT16_MAX)
        return false;
    peer->port = (uint16_t)port;
    while (line.size > 0) {
        const char *word = arena_text(arena, member_cache_take(&line, ' '));
        if (!name_lookup_is_literal(word))
            peer->host = word[0] ? word : peer->host;
        else if (peer->address_count < DIAL_ADDRESSES_MAX)
            addresses[peer->address_count++] = word;
    }
    return peer->address_count > 0;
}

size_t member_cache_parse(struct span text, struct arena *arena,
                          struct links_peer ret_peers[LINKS_PEERS_MAX])
{
    size_t count = 0;
    while (text.size > 0 && count < LINKS_PEERS_MAX)
        count +=
            member_cache_parse_line(member_cache_take(&text, '\n'), arena, &ret_peers[count]);
    return count;
}

void member_cache_format(const struct links_peer *peers, size_t count, struct strbuf *text)
{
    for (size_t i = 0; i < count; i++) {
        if (peers[i].is_replaceable)
            continue;
        strbuf_printf(text, "%" PRIu64 " %u", peers[i].id, (unsigned)peers[i].port);
        for (size_t j = 0; j < peers[i].address_count; j++)
            strbuf_printf(text, " %s", peers[i].addresses[j]);
        if (peers[i].host && peers[i].host[0])
            strbuf_printf(text, " %s", peers[i].host);
        strbuf_add_byte(text, '\n');
    }
}

void member_cache_open(struct member_cache *b, const char *data_dir, uint64_t last_index)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    /* A node without a log may have lost it, and then needs the addresses most. */
    *b = (struct member_cache){.data_dir = data_dir, .until = MAX(last_index, 1)};
    if (node_file_read(data_dir, "peers", &b->text, &why) < 0)
        log_warn("cluster: cannot read the cached node addresses", LOG_STR("why", why.data));
    b->count = member_cache_parse(strbuf_span(&b->text), &b->arena, b->peers);
}

void member_cache_done(struct member_cache *b)
{
    strbuf_done(&b->text);
    arena_done(&b->arena);
}

/* Writes the file if its contents changed. A failed write is retried at the next change. */
static void member_cache_write(struct member_cache *b, const struct links_peer *peers,
                               size_t count)
{
    CLEANUP(strbuf_done) struct strbuf text = {0}, why = {0};
    member_cache_format(peers, count, &text);
    if (span_equal(strbuf_span(&text), strbuf_span(&b->text)))
        return;
    strbuf_clear(&b->text);
    strbuf_add(&b->text, strbuf_span(&text));
    if (node_file_write(b->data_dir, "peers", strbuf_span(&text), &why) < 0)
        log_warn("cluster: cannot save the node addresses", LOG_STR("why", why.data));
}

size_t member_cache_look(struct member_cache *b, uint64_t applied_index,
                         struct links_peer peers[LINKS_PEERS_MAX], size_t count)
{
    if (applied_index >= b->until) {
        member_cache_write(b, peers, count);
        return count;
    }
    const size_t named = count;
    for (size_t i = 0; i < b->count && count < LINKS_PEERS_MAX; i++) {
        size_t at = 0;
        while (at < named && peers[at].id != b->peers[i].id)
            at++;
        if (at == named)
            peers[count++] = b->peers[i];
        else if (!peers[at].host || !peers[at].host[0])
            peers[at].host = b->peers[i].host;
    }
    return count;
}

void member_cache_apply_view(struct member_cache *b, const struct node_view *table,
                             uint64_t applied_index, struct links *links)
{
    struct links_peer peers[LINKS_PEERS_MAX];
    const size_t named = node_view_peers(table, peers);
    const size_t count = member_cache_look(b, applied_index, peers, named);
    if (table->row_count > 0 || count > 0) /* otherwise keep dialing the nodes that called us */
        links_set_peers(links, peers, count);
}
