/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/c2s/c2s_parser_lru.h"

#include <stdlib.h>

#include "node/xmpp/c2s/c2s_state.h"
#include "proto/xml/xml_reader.h"

void c2s_parser_lru_forget(struct c2s *c)
{
    struct c2s_service *s = c->service;
    if (!c->is_warm)
        return;
    TAILQ_REMOVE(&s->warm, c, warm_entry);
    c->is_warm = false;
    s->warm_count--;
}

static void warm_put_first(struct c2s *c)
{
    struct c2s_service *s = c->service;
    TAILQ_INSERT_HEAD(&s->warm, c, warm_entry);
    c->is_warm = true;
    s->warm_count++;
}

bool c2s_parser_lru_cool(struct c2s *c)
{
    if (c->holds)
        return false;
    xml_reader_park(c->reader);
    if (c->mark_count == 0) {
        free(c->marks);
        c->marks = NULL;
    }
    c2s_parser_lru_forget(c);
    return true;
}

void c2s_parser_lru_up(struct c2s *c)
{
    struct c2s_service *s = c->service;
    if (TAILQ_FIRST(&s->warm) == c)
        return;
    c2s_parser_lru_forget(c);
    warm_put_first(c);
    if (s->warm_count <= C2S_PARSER_LRU_MAX)
        return;
    struct c2s *oldest = TAILQ_TAIL(&s->warm, warm_entry);
    if (c2s_parser_lru_cool(oldest))
        return;
    c2s_parser_lru_forget(oldest); /* its parser is in use: retry later */
    warm_put_first(oldest);
}
