/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether a room's message mentions a user. The conversation list, the archive and push
 * notifications all ask here.
 *
 * Threads: any one at a time. */
#pragma once

#include "proto/archive/mention.h"
#include "replication/read/read.h"

enum { ROOM_MENTION_EDITS_MAX = 64, ROOM_MENTION_NICK_MAX = 1023 };

/* Fill in the first part; the spans are borrowed. */
struct room_mention {
    const struct statedb_view *view;
    struct span room, user;
    struct span nick; /* it counts as a word; room_mention_default_nick() does not */
    struct span name; /* in the directory, or empty */

    bool is_looked_up;
    uint64_t entered; /* the log index of the user's oldest join; 0: not an occupant */
    char occupant_nick[ROOM_MENTION_NICK_MAX];
    size_t occupant_nick_size;
};

/* "@ID", for a user who has chosen no nickname. */
struct span room_mention_default_nick(struct span user, struct arena *arena);

/* The name by which others mention the user: the directory's, or the one that a guest chose. */
struct span room_mention_name(const struct statedb_view *view, struct span user,
                              struct arena *arena);

/* index: of the message in this cluster's log. text: mention_read() of its body. */
bool room_mention_is_in(struct room_mention *who, const Store__MessageRow *m, uint64_t index,
                        const struct mention_text *text);

struct index_terms_query;
/* Requires what every message has that mentions the user. Returns 0 or a store error. */
int room_mention_narrow(struct room_mention *who, struct index_terms_query *q);

/* The newest corrections (XEP-0308) that a backward scan has passed. Begins zeroed. */
struct room_mention_edits {
    struct room_mention_edit {
        uint64_t digest; /* of the sender and the original's ID */
        uint64_t number; /* for the caller */
        bool is_mention;
    } list[ROOM_MENTION_EDITS_MAX];
    size_t count;
};

/* The entry for the sender's message with this ID, or NULL. */
struct room_mention_edit *room_mention_edit_of(struct room_mention_edits *edits,
                                               const Store__MessageRow *m, struct span id);
/* Returns NULL if a newer correction has the entry, or if there is no space. */
struct room_mention_edit *room_mention_edit_add(struct room_mention_edits *edits,
                                                const Store__MessageRow *m, struct span id);
