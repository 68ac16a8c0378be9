/* SPDX-License-Identifier: Apache-2.0 */
/* The rooms of peer clusters in a conversation list (conversations.proto).
 *
 * A room's host has its affiliations and its whole archive, and the user's home has the
 * bookmarks and read positions. So the home sends those along, and the host computes the
 * entries as for its own users. Results live in the list's arena.
 *
 * Threads: any one at a time. */
#pragma once

#include "node/xmpp/iq/conversation_list.h"

#define CONVERSATION_PEER_LIST_ROOMS "/presenced.peering.v1.ConversationService/ListRooms"

/* At the home: sets the list's hosts, with a request for each that is reachable. Returns the
 * number of requests; or ERR_STORAGE or ERR_CORRUPT. */
int conversation_peer_prepare(struct conversation_list *list, bool wants_messages);

/* At the host: reads a list that has only view, domain, has_rooms and a valid request. Returns
 * as conversation_list_read(). */
int conversation_peer_answer(struct conversation_list *list, Peering__ListedRooms *ret_answer);
