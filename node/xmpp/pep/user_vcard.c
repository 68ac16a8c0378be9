/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/pep/user_vcard.h"

#include "cluster/services/directory/directory_profile.h"
#include "cluster/services/directory/directory_user.h"
#include "node/im/presence/pep_notify.h"
#include "node/xmpp/pep/pep_batch.h"
#include "node/xmpp/pep/user_avatar.h"
#include "proto/auth/address.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/vcard.h"
#include "proto/xmpp/ext/vcard4.h"
#include "replication/read/read_item.h"

struct xml_node *user_vcard_supplied(const struct statedb_view *view, struct span owner,
                                     struct span reader, struct arena *arena)
{
    Admin__EndUser *user = NULL;

    if (!directory_profile_may_see(view, owner, reader) ||
        directory_user_by_address(view, owner, arena, &user) != 1)
        return NULL;
    const struct vcard_entry entry = {
        .name = directory_profile_full_name(arena, user->display_name, user->first_name,
                                            user->last_name),
        .given = span_text(user->first_name),
        .middle = span_text(user->middle_name),
        .family = span_text(user->last_name),
        .title = span_text(user->title),
        .department = span_text(user->department),
        .email = span_text(user->mail),
        .work_number = span_text(user->telephone_number),
        .mobile_number = span_text(user->mobile_number),
        .home_number = span_text(user->home_number),
        .pager_number = span_text(user->pager_number)};
    struct xml_node *vcard = vcard_of_entry(arena, &entry);
    return vcard->first_child ? vcard : NULL;
}

/* The stored fields, and the supplied ones, which may be NULL. */
static struct xml_node *vcard_merged(const struct statedb_view *view, struct span owner,
                                     const struct xml_node *supplied, struct arena *arena)
{
    struct xml_node *vcard =
        pep_batch_stored(view, owner, SPAN(PEP_BATCH_VCARD), SPAN(PEP_BATCH_VCARD_ID), arena);

    if (!vcard)
        vcard = xml_node_new(arena, "vCard", XMPP_NS_VCARD);
    if (supplied && directory_profile_overrides_vcard(view))
        vcard_remove_overridden(vcard, supplied);
    if (supplied)
        vcard_add_supplied(arena, vcard, supplied);
    return vcard;
}

/* ret_photo: NULL puts the avatar into the vCard. */
static struct xml_node *vcard_for(const struct statedb_view *view, struct span owner,
                                  struct span reader, bool is_anonymous, struct arena *arena,
                                  struct span *ret_photo)
{
    const bool is_own = span_equal(owner, address_bare_of(reader));
    const bool is_trusted = is_own || pep_notify_is_trusted(view, owner, reader);
    const bool sees_directory =
        (is_own || !is_anonymous) && directory_profile_may_see(view, owner, reader);
    const struct user_avatar_reader who = {reader, is_trusted || sees_directory,
                                           sees_directory};
    const struct xml_node *supplied =
        sees_directory ? user_vcard_supplied(view, owner, reader, arena) : NULL;
    struct xml_node *vcard = who.sees_vcard ? vcard_merged(view, owner, supplied, arena)
                                            : xml_node_new(arena, "vCard", XMPP_NS_VCARD);

    if (ret_photo)
        *ret_photo = user_avatar_hash(view, owner, who, arena);
    else
        user_avatar_show(view, owner, who, arena, vcard);
    return ret_photo || is_trusted || vcard->first_child ? vcard : NULL; /* XEP-0054, 3.3 */
}

struct xml_node *user_vcard_read(const struct statedb_view *view, struct span owner,
                                 struct span reader, bool is_anonymous, struct arena *arena)
{
    return vcard_for(view, owner, reader, is_anonymous, arena, NULL);
}

struct xml_node *user_vcard_summary(const struct statedb_view *view, struct span owner,
                                    struct span reader, struct arena *arena,
                                    struct span *ret_photo)
{
    return vcard_for(view, owner, reader, false, arena, ret_photo);
}

struct xml_node *user_vcard_as_vcard4(const struct statedb_view *view, struct span owner,
                                      struct span reader, struct arena *arena)
{
    READ_OWNED Store__ItemNodeRow *node = NULL;
    const bool is_published = read_item_node(view, owner, SPAN(VCARD4_NODE), &node) == 1 &&
                              node->count > 0 && !directory_profile_overrides_vcard(view);

    const struct xml_node *supplied =
        is_published ? NULL : user_vcard_supplied(view, owner, reader, arena);
    return supplied ? vcard4_of_legacy(arena, vcard_merged(view, owner, supplied, arena))
                    : NULL;
}
