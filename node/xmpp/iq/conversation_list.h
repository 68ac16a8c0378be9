/* SPDX-License-Identifier: Apache-2.0 */
/* Computes a page of a user's conversation list from the store (read_conversation.h).
 *
 * The list has every chat in the user's archive, and every readable room that the user has an
 * affiliation with, a team in or a bookmark for. Blocked and hidden ones are left out. Its
 * order is that of the last activity. A conversation's unread messages are those that follow
 * both the read position and the last thing that the user sent there.
 *
 * Threads: any one at a time. */
#pragma once

#include "base/util/arena.h"
#include "node/xmpp/iq/conversation_scan.h"

enum {
    CONVERSATION_LIST_PAGE_MAX = 100,
    /* After this many archive rows, a conversation outside the page adds at most one to the
       totals. */
    CONVERSATION_LIST_TOTALS_MAX = 20000,
};

/* A peer that hosts rooms (conversation_peer.h). Without its answer, the list has only those
 * that the user has a bookmark for, with what their mirrors have. */
struct conversation_list_host {
    uint64_t peer;
    const char *name;
    Peering__ListRoomsRequest *request; /* NULL: it is unreachable */
    const Peering__ListedRooms *answer; /* or NULL */
};

/* Fill in the first part; the spans are borrowed. */
struct conversation_list {
    const struct statedb_view *view;
    struct span user, domain; /* the cluster's default domain */
    struct span only;         /* one conversation, even if it is hidden; or SPAN_NONE */
    bool is_of_guest;
    bool has_chats, has_rooms, is_unread_only;
    bool is_flagged_only; /* favourites, and those marked as unread */
    uint32_t max;         /* entries of the page */
    uint64_t after_us;    /* with after: the page follows the entry of this time and address */
    struct span after;
    struct conversation_list_host *hosts;
    size_t host_count;
    const Peering__ListRoomsRequest *request; /* of the peer that is the user's home, or NULL */

    struct arena arena;
    uint64_t tag; /* read_archive_id_tag() */
    struct conversation_scan_entry **page;
    size_t count;
    bool is_complete;
    struct span name;                            /* that mentions the user, or empty */
    uint64_t total, unread_count, flagged_count; /* conversations */
    uint64_t unread, unmuted, mentions;          /* messages */
};

/* Returns 0, ERR_STORAGE or ERR_CORRUPT. */
int conversation_list_read(struct conversation_list *list);
void conversation_list_done(struct conversation_list *list);
