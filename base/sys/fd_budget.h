/* SPDX-License-Identifier: Apache-2.0 */
/* One budget of file descriptors for all connections, which leaves the store its share.
 *
 * The kernel gives out the lowest free number. So a connection that may have only a number
 * below some bound never takes one of those above it, and nothing needs to be counted.
 *
 * Threads: any, after fd_budget_set(). */
#pragma once

enum fd_budget_class {
    FD_BUDGET_CLIENT, /* connections of clients and other servers, and their files */
    /* Each further class gets more, so that the ones before it cannot lock it out. */
    FD_BUDGET_ADMIN,  /* the admin port */
    FD_BUDGET_NODE,   /* links and outgoing connections */
    FD_BUDGET_SOCKET, /* the admin socket */
};

/* limit: of open files. Without this call, everything is admitted. */
void fd_budget_set(unsigned limit);

/* The number of descriptors above which a class gets none. */
unsigned fd_budget_max(enum fd_budget_class which);

/* The descriptors that only the store and other files may use. */
unsigned fd_budget_store(void);

/* Whether a new descriptor may be kept. Otherwise the caller closes it. */
bool fd_budget_admits(int fd, enum fd_budget_class which);

/* Whether one was refused in the last ten minutes. */
bool fd_budget_was_short(void);
