/* SPDX-License-Identifier: Apache-2.0 */
/* Avatar conversion (XEP-0398): exposes a PEP avatar (XEP-0084) in the vCard, and its hash in
 * presence (XEP-0153).
 *
 * Threads: the user's worker. */
#pragma once

#include "base/util/span.h"

struct arena;
struct avatar;
struct pep_batch;
struct statedb_view;
struct xml_node;
struct xmpp_session;

enum user_avatar {
    USER_AVATAR_NEVER,   /* none was ever published */
    USER_AVATAR_REMOVED, /* published, then removed */
    USER_AVATAR_THERE,
};

/* Looks up the avatar's id and type. */
enum user_avatar user_avatar_find(const struct statedb_view *view, struct span owner,
                                  struct arena *arena, struct avatar *ret_avatar);

/* Adds the avatar to a vCard that is being read, if the reader may see it. */
void user_avatar_show(const struct statedb_view *view, struct span owner, struct span reader,
                      struct arena *arena, struct xml_node *vcard);

/* Removes the photo from a vCard that is being set, and adds the steps that publish it. */
void user_avatar_take(const struct statedb_view *view, struct span owner,
                      struct xml_node *vcard, struct pep_batch *steps);

/* Adds the avatar hash to the user's available presence. */
void user_avatar_mark(const struct xmpp_session *f, struct arena *arena,
                      struct xml_node *presence);

/* Publish callback: rebroadcasts presence if the avatar changed. arg: the struct xmpp_session.
 */
void user_avatar_published(void *arg, struct span node);
