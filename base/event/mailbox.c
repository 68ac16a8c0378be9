/* SPDX-License-Identifier: Apache-2.0 */
#include "base/event/mailbox.h"

#include <assert.h>
#include <stdlib.h>

#include "base/event/loop_notify.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"

struct mailbox {
    struct loop_notify notify;
    uv_mutex_t lock; /* guards the fields down to the blank line */
    struct message *head;
    struct message **tail;
    size_t count; /* queued posts, not counting replies */
    bool is_closed;

    size_t capacity;
    void *owner;
};

/* Detaches the whole queue in one short critical section. */
static struct message *mailbox_take_all(struct mailbox *m)
{
    uv_mutex_lock(&m->lock);
    struct message *batch = m->head;
    m->head = NULL;
    m->tail = &m->head;
    m->count = 0;
    uv_mutex_unlock(&m->lock);
    return batch;
}

static void mailbox_discard_all(struct message *message)
{
    while (message) {
        struct message *next = message->next;
        message->discard(message);
        message = next;
    }
}

void mailbox_drain(struct mailbox *m)
{
    struct message *message = mailbox_take_all(m);

    while (message) {
        if (mailbox_is_closed(m)) { /* closed by the previous deliver() */
            mailbox_discard_all(message);
            return;
        }
        struct message *next = message->next;
        message->deliver(message, m->owner);
        message = next;
    }
}

static void mailbox_rung(void *arg)
{
    mailbox_drain(arg);
}

int mailbox_open(uv_loop_t *loop, size_t capacity, struct mailbox **ret_mailbox)
{
    assert(loop);
    assert(capacity >= 1);

    CLEANUP(mem_release) struct mailbox *m = mem_zeroed(1, sizeof(*m));
    m->tail = &m->head;
    m->capacity = capacity;

    int rc = uv_mutex_init(&m->lock);
    if (rc < 0)
        return rc;
    rc = loop_notify_open(&m->notify, loop, mailbox_rung, m);
    if (rc < 0) {
        uv_mutex_destroy(&m->lock);
        return rc;
    }

    *ret_mailbox = STEAL(m);
    return 0;
}

void mailbox_set_owner(struct mailbox *m, void *owner)
{
    m->owner = owner;
}

/* The caller holds the lock. If the result is true, it must unlock and then call
 * loop_notify_end_ring(): the woken loop may run at once, and would block on the lock. */
static bool mailbox_append(struct mailbox *m, struct message *message)
{
    const bool was_empty = !m->head;
    *m->tail = message;
    m->tail = &message->next;
    return was_empty && loop_notify_begin_ring(&m->notify);
}

int mailbox_post(struct mailbox *m, struct message *message)
{
    int rc = 0;
    bool is_first = false;

    message->next = NULL;
    uv_mutex_lock(&m->lock);
    if (m->is_closed) {
        rc = ERR_CLOSED;
    } else if (m->count == m->capacity) {
        rc = ERR_FULL;
    } else {
        is_first = mailbox_append(m, message);
        m->count++;
    }
    uv_mutex_unlock(&m->lock);
    if (is_first)
        loop_notify_end_ring(&m->notify);
    return rc;
}

void mailbox_reply(struct mailbox *m, struct message *message)
{
    message->next = NULL;
    uv_mutex_lock(&m->lock);
    const bool is_closed = m->is_closed;
    const bool is_first = !is_closed && mailbox_append(m, message);
    uv_mutex_unlock(&m->lock);

    if (is_first)
        loop_notify_end_ring(&m->notify);
    if (is_closed)
        message->discard(message);
}

void mailbox_close(struct mailbox *m)
{
    uv_mutex_lock(&m->lock);
    const bool was_closed = m->is_closed;
    m->is_closed = true;
    if (!was_closed)
        loop_notify_close(&m->notify, NULL);
    uv_mutex_unlock(&m->lock);

    mailbox_discard_all(mailbox_take_all(m));
}

bool mailbox_is_closed(const struct mailbox *m)
{
    return m->is_closed; /* only this thread writes it: no lock needed */
}

void mailbox_free(struct mailbox *m)
{
    if (!m)
        return;
    assert(m->is_closed);
    loop_notify_done(&m->notify);
    uv_mutex_destroy(&m->lock);
    free(m);
}
