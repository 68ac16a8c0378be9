/* SPDX-License-Identifier: Apache-2.0 */
/* A user's vCard as others see it: the stored fields, then those of the directory entry
 * (directory_profile.h), and the avatar.
 *
 * Results are in the arena. Threads: any worker. */
#pragma once

#include "base/util/span.h"

struct arena;
struct statedb_view;
struct xml_node;

/* The vCard for a reader; NULL if the reader must not learn that the account exists.
 * is_anonymous: the reader knows the owner only by a nickname, and gets no directory data. */
struct xml_node *user_vcard_read(const struct statedb_view *view, struct span owner,
                                 struct span reader, bool is_anonymous, struct arena *arena);

/* The same with the avatar's hash instead of its data. It is empty rather than NULL. */
struct xml_node *user_vcard_summary(const struct statedb_view *view, struct span owner,
                                    struct span reader, struct arena *arena,
                                    struct span *ret_photo);

/* The fields of the directory entry; NULL if it has none that the reader may see. */
struct xml_node *user_vcard_supplied(const struct statedb_view *view, struct span owner,
                                     struct span reader, struct arena *arena);

/* The vCard4 that stands in while the owner has published none; or NULL. */
struct xml_node *user_vcard_as_vcard4(const struct statedb_view *view, struct span owner,
                                      struct span reader, struct arena *arena);
