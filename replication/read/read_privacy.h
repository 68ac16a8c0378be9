/* SPDX-License-Identifier: Apache-2.0 */
/* Privacy lists (XEP-0016), of which the block list (XEP-0191) is a view.
 *
 * Most users have only block rows, which appear as the default list READ_PRIVACY_BLOCKED. A
 * user's first PrivacyChange stores all lists, and the sessions' active ones, in the block row
 * with an empty address. From then on that row alone decides, and the other rows repeat what
 * its default list blocks.
 *
 * Threads: any. Functions may return ERR_STORAGE or ERR_CORRUPT. */
#pragma once

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct arena;
struct statedb_view;

#define READ_PRIVACY_BLOCKED "blocked"

enum {
    READ_PRIVACY_LISTS_MAX = 32,
    READ_PRIVACY_NAME_MAX = 256,       /* bytes of a list's name */
    READ_PRIVACY_SIZE_MAX = 128 << 10, /* bytes of all lists of a user, as stored */
};

/* Stored in PrivacyItem.kinds: never renumber. */
enum read_privacy_kind {
    /* Outbound messages and IQs, and subscriptions. Only items for all stanzas match them. */
    READ_PRIVACY_OTHER = 0,
    READ_PRIVACY_MESSAGE = 1, /* inbound */
    READ_PRIVACY_IQ = 2,      /* inbound */
    READ_PRIVACY_PRESENCE_IN = 4,
    READ_PRIVACY_PRESENCE_OUT = 8,
};

/* Of an inbound stanza with this MessagePut.kind, which may be a federated room's presence. */
enum read_privacy_kind read_privacy_kind_of(uint32_t stored_kind);

struct read_privacy_query {
    const struct statedb_view *view;
    struct span user, address; /* the lists' owner (bare JID), and the other party */
    enum read_privacy_kind kind;
    const Store__RosterRow *item; /* the other party's; NULL: it is read if an item needs it */
};

/* The user's lists, in the arena. Returns 1 if they are stored, or 0 if they are derived from
 * the block rows. */
int read_privacy(const struct statedb_view *view, struct span user, struct arena *arena,
                 Store__PrivacyLists **ret_lists);
/* Also true after a failed read. */
bool read_privacy_is_stored(const struct statedb_view *view, struct span user);

/* Whether the block rows cover an address, and only by entries from after a log index. False
 * for a user with stored lists, whose items have no index, and after a failed read. */
bool read_privacy_blocked_after(const struct statedb_view *view, struct span user,
                                struct span address, uint64_t index);

/* NULL if there is no such list. */
Store__PrivacyList *read_privacy_find(const Store__PrivacyLists *lists, const char *name);
/* The session's active list, or NULL. */
Store__PrivacyList *read_privacy_active(const Store__PrivacyLists *lists,
                                        struct span session_id);
/* Whether the item is an entry of the block list, if it is in the default list. */
bool read_privacy_is_block(const Store__PrivacyItem *item);
/* A new item of that sort. It borrows the address. */
Store__PrivacyItem *read_privacy_new_block(struct arena *arena, char *address);

/* Returns 1 if the first matching item denies. list NULL: the default list. Stanzas between
 * the user's own resources always pass. */
int read_privacy_denies(const Store__PrivacyLists *lists, const Store__PrivacyList *list,
                        const struct read_privacy_query *query);

/* Whether a wall or a user's lists, of either form, deny a stanza. If `user` is the full JID of
 * a session, that session's list decides. Otherwise a message is denied if all sessions deny
 * it, outbound presence if any does, and the rest by the default list. Returns 1 or 0. */
int read_privacy_blocks(const struct statedb_view *view, struct span user,
                        enum read_privacy_kind kind, struct span address);
/* The same without the walls, if the lists are known to be stored; otherwise 0. */
int read_privacy_stored_blocks(const struct statedb_view *view, struct span user,
                               enum read_privacy_kind kind, struct span address);
