/* SPDX-License-Identifier: Apache-2.0 */
/* Intrusive lists: <sys/queue.h> (see queue(7)), and what glibc's version lacks.
 *
 * SLIST has one link. LIST has two, and removes in O(1). TAILQ also appends and walks backward.
 * A zeroed head is an empty list, if a TAILQ is used with the macros below instead of
 * TAILQ_INSERT_TAIL, TAILQ_LAST and TAILQ_PREV; the last two also break the aliasing rules.
 * Elements point into the head of a LIST or TAILQ, so it must not move unless it is empty.
 *
 * Like the macros of <sys/queue.h>, these may evaluate an argument more than once. */
#pragma once

#include <sys/queue.h>

#include "base/util/container_of.h"

/* NOLINTBEGIN(bugprone-macro-parentheses): names that are declared and members take none */

/* Loops that declare VAR. In the SAFE ones, the body may remove or free VAR, but no other
 * element. */
#define SLIST_EACH(var, head, field)                                                           \
    for (typeof(*SLIST_FIRST(head)) *var = SLIST_FIRST(head); var; var = SLIST_NEXT(var, field))
#define LIST_EACH(var, head, field)                                                            \
    for (typeof(*LIST_FIRST(head)) *var = LIST_FIRST(head); var; var = LIST_NEXT(var, field))
#define TAILQ_EACH(var, head, field)                                                           \
    for (typeof(*TAILQ_FIRST(head)) *var = TAILQ_FIRST(head); var; var = TAILQ_NEXT(var, field))
#define LIST_EACH_SAFE(var, head, field)                                                       \
    for (typeof(*LIST_FIRST(head)) *var = LIST_FIRST(head), *var##_next = NULL;                \
         var && (var##_next = LIST_NEXT(var, field), 1); var = var##_next)
#define TAILQ_EACH_SAFE(var, head, field)                                                      \
    for (typeof(*TAILQ_FIRST(head)) *var = TAILQ_FIRST(head), *var##_next = NULL;              \
         var && (var##_next = TAILQ_NEXT(var, field), 1); var = var##_next)

/* Whether an element is in a list. It must start zeroed, and leave by LIST_UNLINK unless it is
 * freed. */
#define LIST_IS_LINKED(elm, field) ((elm)->field.le_prev != NULL)
#define LIST_UNLINK(elm, field)                                                                \
    do {                                                                                       \
        LIST_REMOVE(elm, field);                                                               \
        (elm)->field.le_next = NULL;                                                           \
        (elm)->field.le_prev = NULL;                                                           \
    } while (0)

#define TAILQ_APPEND(head, elm, field)                                                         \
    do {                                                                                       \
        if (TAILQ_EMPTY(head))                                                                 \
            TAILQ_INIT(head);                                                                  \
        TAILQ_INSERT_TAIL(head, elm, field);                                                   \
    } while (0)

/* The last element, and the one before ELM; NULL if there is none. */
#define TAILQ_TAIL(head, field)                                                                \
    (TAILQ_EMPTY(head)                                                                         \
         ? NULL                                                                                \
         : CONTAINER_OF((head)->tqh_last, typeof(*TAILQ_FIRST(head)), field.tqe_next))
#define TAILQ_BEFORE(head, elm, field)                                                         \
    ((elm) == TAILQ_FIRST(head)                                                                \
         ? NULL                                                                                \
         : CONTAINER_OF((elm)->field.tqe_prev, typeof(*TAILQ_FIRST(head)), field.tqe_next))

/* Unlinks item from a chain of plain `next` pointers, which must contain it. first is the
 * address of the pointer to the chain's first element. item's own link is unchanged. */
#define CHAIN_REMOVE(first, item, next)                                                        \
    do {                                                                                       \
        typeof(first) link_ = (first);                                                         \
        while (*link_ != (item))                                                               \
            link_ = &(*link_)->next;                                                           \
        *link_ = (item)->next;                                                                 \
    } while (0)

/* NOLINTEND(bugprone-macro-parentheses) */
