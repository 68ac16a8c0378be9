/* SPDX-License-Identifier: Apache-2.0 */
/* MessageService: chat messages from other systems to users, teams and rooms. */
#pragma once

#include "cluster/services/core/services_module.h"

/* A caller with the role sender and this prefix before its name is that webhook. Every other
 * sender is a token, whose name begins with "token ". */
#define ADMIN_MESSAGE_WEBHOOK "webhook "

struct hashmap;

/* Takes one message from a sender's allowance. Returns 0, or the ms until one is allowed.
 * buckets maps each sender to its state. Threads: the map's. */
uint64_t admin_message_charge(struct hashmap *buckets, const char *sender, uint32_t per_minute,
                              uint64_t now_ms);
void admin_message_buckets_done(struct hashmap *buckets);

extern const struct services_module admin_message_module;
