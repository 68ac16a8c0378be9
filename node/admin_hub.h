/* SPDX-License-Identifier: Apache-2.0 */
/* The admin loop's hub (im_hub.h), which implements presence_source.h. It is opened at its
 * first use. It watches peers' users under the cluster's default domain, so their homes'
 * policies decide what it sees.
 *
 * Threads: the admin loop. */
#pragma once

#include "admin/events/presence_source.h"

struct im;

struct presence_source *admin_hub_open(struct im *im);

/* Ends the queries, frees the source, and then calls closed(); at once if source is NULL. */
void admin_hub_close(struct presence_source *source, void (*closed)(void *arg), void *arg);
