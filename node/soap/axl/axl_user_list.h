/* SPDX-License-Identifier: Apache-2.0 */
/* listUser through the directory index. Threads: the services loop. */
#pragma once

#include "node/soap/axl/axl_object.h"

struct axl_list;

/* Calls each() for the users that the search criteria may match, in the order of their
 * addresses and on the index's thread, and then done(). If all users match, it applies the
 * list's `skip` itself. */
void axl_user_list_find(struct axl_list *list, axl_object_each_fn each,
                        void (*done)(struct axl_call *call));
