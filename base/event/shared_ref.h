/* SPDX-License-Identifier: Apache-2.0 */
/* An immutable, reference-counted value that one thread replaces and all threads read.
 *
 * A reader takes a reference and releases it when done. Replacing the value does not affect
 * readers that hold the old one. Threads: any, for every function but init and done. */
#pragma once

#include <pthread.h>
#include <stdatomic.h>

/* Embed it in the value. */
struct shared_ref_value {
    atomic_uint ref_count;
    void (*release)(struct shared_ref_value *self); /* called by the last unref */
};

struct shared_ref {
    pthread_mutex_t lock; /* guards current */
    struct shared_ref_value *current;
};

/* Initializes a value with one reference, which the caller owns. */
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
