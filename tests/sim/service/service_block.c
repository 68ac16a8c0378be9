/* SPDX-License-Identifier: Apache-2.0 */
/* Blocking (XEP-0191): each user's first device occasionally blocks and unblocks other users. A
 * change is encoded as one number: 2 * the other user, plus 1 to block. */
#include <inttypes.h>

#include "node/im/session/session.h"
#include "tests/sim/service/service_core.h"

enum {
    AGAIN_US = 1000 * SIM_CLOCK_MS,  /* retry: a crashed node loses the response */
    UNSURE_US = 8000 * SIM_CLOCK_MS, /* until all devices know, even on a paused node */
};

/* ---- The device ------------------------------------------------------------------------- */

static void block_ask(struct service_device *d, size_t other, bool is_closed)
{
    struct service *s = d->service;
    struct service_block *b = &s->blocks[d->user][other];
    SERVICE_TRACE(s, "%s %s u%zu", d->address, is_closed ? "blocks" : "unblocks", other);
    b->state = SERVICE_BLOCK_ASKED;
    b->asked = 2 * other + is_closed;
    b->asked_us = s->clock.now_us;
    service_device_send(d, SERVICE_BLOCK, b->asked);
}

void service_block_change(struct service_device *d)
{
    struct service *s = d->service;
    const size_t other = service_below(s, SERVICE_USERS);
    const struct service_block *b = &s->blocks[d->user][other];
    if (d->number == d->user && other != d->user && b->state != SERVICE_BLOCK_ASKED)
        block_ask(d, other, b->state == SERVICE_BLOCK_OPEN);
}

bool service_block_open(struct service_device *d)
{
    const struct service *s = d->service;
    bool is_any = false;
    for (size_t i = 0; i < SERVICE_USERS && d->number == d->user; i++) {
        const struct service_block *b = &s->blocks[d->user][i];
        if (b->state == SERVICE_BLOCK_OPEN)
            continue;
        is_any = true;
        if (b->state == SERVICE_BLOCK_CLOSED || s->clock.now_us - b->asked_us > AGAIN_US)
            block_ask(d, i, false);
    }
    return is_any;
}

void service_block_done(struct service_device *d, uint64_t number)
{
    struct service *s = d->service;
    struct service_block *b = &s->blocks[d->user][number / 2];
    if (number != b->asked)
        return;
    b->state = number % 2 ? SERVICE_BLOCK_CLOSED : SERVICE_BLOCK_OPEN;
    b->changed_us = s->clock.now_us;
    for (size_t i = 0; i < SERVICE_DEVICES; i++)
        b->seen[i] = s->devices[i].presence;
}

/* ---- The node --------------------------------------------------------------------------- */

static void block_answered(struct session *session, struct span ticket, int rc,
                           const Store__Result *result)
{
    (void)result;
    if (rc == 0) /* otherwise nothing changed, and the device retries */
        session_write(session, ticket);
}

void service_block_serve(struct session *session, uint64_t number)
{
    char other[SERVICE_ADDRESS_SIZE], ticket[24];
    service_user_name(number / 2, other);
    const int size = snprintf(ticket, sizeof(ticket), "K %" PRIu64, number);
    const struct span address = span_text(other);
    const struct session_block_change change = {.add = &address,
                                                .remove = &address,
                                                .add_count = number % 2,
                                                .remove_count = 1 - number % 2};
    session_block(session, session_count(session), &change, span_of(ticket, (size_t)size),
                  block_answered);
}

/* ---- The checker ------------------------------------------------------------------------- */

static bool block_is_unsure(const struct service *s, const struct service_block *b)
{
    return b->state != SERVICE_BLOCK_OPEN ||
           (b->changed_us && s->clock.now_us < b->changed_us + UNSURE_US);
}

bool service_block_is_between(const struct service *s, size_t user, size_t other)
{
    return block_is_unsure(s, &s->blocks[user][other]) ||
           block_is_unsure(s, &s->blocks[other][user]);
}

/* Checks that blocked presence is not delivered. Runs in which nodes can lag are exempt:
 * presence does not wait for a quorum, so a lagging node forwards it without knowing of the
 * block. */
void service_block_judge(const struct service_device *d, const struct service_device *of,
                         uint64_t presence)
{
    struct service *s = d->service;
    const struct service_block *b = &s->blocks[of->user][d->user];
    if (b->state == SERVICE_BLOCK_CLOSED && presence > b->seen[of->number] &&
        !(s->faults & SERVICE_FAULT_ROUGH))
        sim_history_broken(&s->history,
                           "%s is shown presence %" PRIu64 " of %s, which blocks it",
                           d->address, presence, of->address);
}
