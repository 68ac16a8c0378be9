/* SPDX-License-Identifier: Apache-2.0 */
#include "base/event/shared_ref.h"

#include <stddef.h>

void shared_ref_value_init(struct shared_ref_value *v,
                           void (*release)(struct shared_ref_value *self))
{
    atomic_init(&v->ref_count, 1);
    v->release = release;
}

void shared_ref_init(struct shared_ref *p, struct shared_ref_value *first)
{
    (void)pthread_mutex_init(&p->lock, NULL);
    p->current = first;
}

void shared_ref_done(struct shared_ref *p)
{
    shared_ref_unref(p->current);
    p->current = NULL;
    (void)pthread_mutex_destroy(&p->lock);
}

void shared_ref_set(struct shared_ref *p, struct shared_ref_value *v)
{
    (void)pthread_mutex_lock(&p->lock);
    struct shared_ref_value *former = p->current;
    p->current = v;
    (void)pthread_mutex_unlock(&p->lock);
    shared_ref_unref(former);
}

struct shared_ref_value *shared_ref_get(struct shared_ref *p)
{
    (void)pthread_mutex_lock(&p->lock);
    struct shared_ref_value *v = p->current;
    if (v)
        (void)shared_ref_ref(v);
    (void)pthread_mutex_unlock(&p->lock);
    return v;
}

struct shared_ref_value *shared_ref_ref(struct shared_ref_value *v)
{
    atomic_fetch_add_explicit(&v->ref_count, 1, memory_order_relaxed);
    return v;
}

void shared_ref_unref(struct shared_ref_value *v)
{
    if (v && atomic_fetch_sub_explicit(&v->ref_count, 1, memory_order_acq_rel) == 1)
        v->release(v);
}
