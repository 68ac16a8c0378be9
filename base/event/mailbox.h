/* SPDX-License-Identifier: Apache-2.0 */
/* Bounded message queue between threads.
 *
 * Each loop owns one mailbox (loop.h wraps it; other code posts to loops). Any thread posts;
 * only the owning loop receives, in order per sender. When the mailbox is full the post is
 * refused and the sender keeps the message, so load is shed at its source. Replies are never
 * refused, because their requests were counted when accepted.
 *
 * Threads: mailbox_post() and mailbox_reply() from any; the rest on the owning loop only. */
#pragma once

#include <stddef.h>
#include <uv.h>

struct mailbox; /* opaque */

/* Embed it in a concrete message, which the callbacks get with CONTAINER_OF. */
struct message {
    struct message *next;
    void (*deliver)(struct message *self, void *owner); /* consumes self */
    void (*discard)(struct message *self);              /* frees it undelivered */
};

/* Opens a mailbox on loop for at most capacity messages (>= 1). Returns 0 and a mailbox
 * that the caller closes, then frees; or a negative error. */
int mailbox_open(uv_loop_t *loop, size_t capacity, struct mailbox **ret_mailbox);

/* Sets the owner passed to deliver(); borrowed. Call before the loop runs. */
void mailbox_set_owner(struct mailbox *mailbox, void *owner);

/* Posts a message. Returns 0, and the mailbox owns it; or ERR_FULL or ERR_CLOSED, and the
 * caller still does. Never blocks. */
int mailbox_post(struct mailbox *mailbox, struct message *message);

/* Posts a message regardless of the capacity. A closed mailbox discards it. */
void mailbox_reply(struct mailbox *mailbox, struct message *message);

/* Delivers all queued messages now. Do not call it from deliver(): they would overtake the rest
 * of the current batch. */
void mailbox_drain(struct mailbox *mailbox);

/* Refuses further posts and discards undelivered messages. May be called from deliver(), which
 * discards the rest of the batch. A second close does nothing. */
void mailbox_close(struct mailbox *mailbox);

/* True from mailbox_close() on. */
bool mailbox_is_closed(const struct mailbox *mailbox);

/* Call after one more loop iteration following the close, when no sender is left. NULL is
 * fine. */
void mailbox_free(struct mailbox *mailbox);
