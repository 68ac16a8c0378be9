/* SPDX-License-Identifier: Apache-2.0 */
/* Published: an immutable value that one thread replaces and all threads read.
 *
 * A reader takes a reference, reads as long as it likes, gives it back. Replacing never
 * changes a value somebody holds. Threads: any, for every function but init and done. */
#pragma once

#include <pthread.h>
#include <stdatomic.h>

/* Embed as the first member of the value. */
struct shared_ref_value {
    atomic_uint ref_count;
    void (*release)(struct shared_ref_value *self); /* at the last unref, on that thread */
};

struct shared_ref {
    pthread_mutex_t lock; /* guards current */
    struct shared_ref_value *current;
};

/* Readies a value, with one reference that is the caller's. */
void shared_ref_value_init(struct shared_ref_value *v,
                           void (*release)(struct shared_ref_value *self));

/* Takes over the caller's reference to first, which may be NULL. */
void shared_ref_init(struct shared_ref *p, struct shared_ref_value *first);
void shared_ref_done(struct shared_ref *p);

/* Replaces the value; takes over the caller's reference to it. */
void shared_ref_set(struct shared_ref *p, struct shared_ref_value *v);

/* The current value with a reference for the caller, or NULL when none was set. */
struct shared_ref_value *shared_ref_get(struct shared_ref *p);

struct shared_ref_value *shared_ref_ref(struct shared_ref_value *v);
void shared_ref_unref(struct shared_ref_value *v); /* NULL is fine */
