/* SPDX-License-Identifier: Apache-2.0 */
/* Lookups in the publish-subscribe service (apply_pubsub.h) that write nothing. */
#pragma once

#include "replication/apply/apply.h"

/* The address under which the service's items are stored. */
struct span pubsub_lookup_service(struct apply *a);

/* The first owner with an account here who is not `user`, or NULL. */
char *pubsub_lookup_other_owner(struct apply *a, const Store__ItemNodeRow *row,
                                const char *user);
