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
    if (c->warm_newer)
        c->warm_newer->warm_older = c->warm_older;
    else
        s->warm_newest = c->warm_older;
    if (c->warm_older)
        c->warm_older->warm_newer = c->warm_newer;
    else
        s->warm_oldest = c->warm_newer;
    c->warm_newer = c->warm_older = NULL;
    c->is_warm = false;
    s->warm_count--;
}

static void warm_put_first(struct c2s *c)
{
    struct c2s_service *s = c->service;
    c->warm_older = s->warm_newest;
    if (s->warm_newest)
        s->warm_newest->warm_newer = c;
    else
        s->warm_oldest = c;
    s->warm_newest = c;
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
    if (s->warm_newest == c)
        return;
    c2s_parser_lru_forget(c);
    warm_put_first(c);
    if (s->warm_count <= C2S_PARSER_LRU_MAX)
        return;
    struct c2s *oldest = s->warm_oldest;
    if (c2s_parser_lru_cool(oldest))
        return;
    c2s_parser_lru_forget(oldest); /* its parser is in use: retry later */
    warm_put_first(oldest);
}
