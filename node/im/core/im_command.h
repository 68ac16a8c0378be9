/* SPDX-License-Identifier: Apache-2.0 */
/* Store commands built from packets and presence, for local sessions and remote senders alike.
 * Threads: the worker's. */
#pragma once

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct im_worker;
struct packet;
struct presence;

/* malloc()ed copies for commands. */
char *im_command_text(struct span text);

ProtobufCBinaryData im_command_bytes(struct span bytes);

/* Builds a message's MessagePut under the current settings. Borrows the packet's memory. */
void im_command_borrow_put(const struct im_worker *w, const struct packet *p,
                           Store__MessagePut *ret_put);

/* Builds the command for a subscription stanza. from: bare JID. The caller frees it. */
Store__Command *im_command_subscribe(const struct im_worker *w, struct span from,
                                     const struct presence *p);
