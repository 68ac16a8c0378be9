/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/ext/avatar.h"

#include <openssl/evp.h>
#include <stdlib.h>

#include "base/util/base64.h"
#include "base/util/cleanup.h"
#include "base/util/hex.h"
#include "proto/xmpp/core/xmpp_ns.h"

/* ---- PEP --------------------------------------------------------------------------------- */

bool avatar_named(const struct xml_node *metadata, struct avatar *ret_avatar)
{
    const struct xml_node *info = xml_node_child(metadata, "info", AVATAR_METADATA);

    while (info && (!span_is_none(xml_node_attr(info, "url")) ||
                    xml_node_attr(info, "id").size != AVATAR_HASH_SIZE))
        info = xml_node_next(info, "info", AVATAR_METADATA);
    if (!info)
        return false;
    *ret_avatar =
        (struct avatar){.id = xml_node_attr(info, "id"), .type = xml_node_attr(info, "type")};
    return true;
}

struct xml_node *avatar_metadata(struct arena *arena, const struct avatar *avatar)
{
    struct xml_node *metadata = xml_node_new(arena, "metadata", AVATAR_METADATA);

    if (avatar) {
        struct xml_node *info = xml_node_add_new(arena, metadata, "info", AVATAR_METADATA);
        xml_node_set(arena, info, "id", avatar->id);
        xml_node_set(arena, info, "type", avatar->type.size ? avatar->type : SPAN("image/png"));
        xml_node_set_number(arena, info, "bytes", avatar->size);
    }
    return metadata;
}

struct xml_node *avatar_data(struct arena *arena, const struct avatar *avatar)
{
    struct xml_node *data = xml_node_new(arena, "data", AVATAR_DATA);
    xml_node_add_text(arena, data, avatar->data);
    return data;
}

/* ---- vCard ------------------------------------------------------------------------------- */

/* Removes whitespace, since clients wrap base64 into lines. */
static struct span avatar_unfolded(struct span text, struct arena *arena)
{
    char *out = arena_zeroed(arena, text.size + 1);
    size_t size = 0;

    for (size_t i = 0; i < text.size; i++)
        if (!strchr(" \t\r\n", text.ptr[i]))
            out[size++] = text.ptr[i];
    return span_of(out, size);
}

static struct span avatar_hash(struct span image, struct arena *arena)
{
    unsigned char digest[EVP_MAX_MD_SIZE];
    unsigned size = 0;
    char *text = arena_zeroed(arena, AVATAR_HASH_SIZE + 1);

    if (EVP_Digest(image.ptr, image.size, digest, &size, EVP_sha1(), NULL) != 1)
        abort(); /* out of memory */
    return hex_write(span_of(digest, size), text);
}

bool avatar_photo(const struct xml_node *vcard, struct arena *arena, struct avatar *ret_avatar)
{
    return avatar_parse_photo(xml_node_child(vcard, "PHOTO", XMPP_NS_VCARD), arena, ret_avatar);
}

bool avatar_parse_photo(const struct xml_node *photo, struct arena *arena,
                        struct avatar *ret_avatar)
{
    CLEANUP(strbuf_done) struct strbuf image = {0};
    const struct xml_node *value =
        photo ? xml_node_child(photo, "BINVAL", XMPP_NS_VCARD) : NULL;
    const struct xml_node *type = photo ? xml_node_child(photo, "TYPE", XMPP_NS_VCARD) : NULL;

    if (!value)
        return false;
    const struct span data = avatar_unfolded(xml_node_text(value, arena), arena);
    if (data.size == 0 || base64_decode(&image, data) < 0)
        return false;
    *ret_avatar = (struct avatar){.id = avatar_hash(strbuf_span(&image), arena),
                                  .type = type ? xml_node_text(type, arena) : SPAN(""),
                                  .data = data,
                                  .size = image.size};
    return true;
}

void avatar_remove_photo(struct xml_node *vcard)
{
    (void)xml_node_remove_all(vcard, "PHOTO", XMPP_NS_VCARD);
}

void avatar_add_photo(struct arena *arena, struct xml_node *vcard, const struct avatar *avatar)
{
    struct xml_node *photo = xml_node_add_new(arena, vcard, "PHOTO", XMPP_NS_VCARD);
    xml_node_add_leaf(arena, photo, "TYPE", avatar->type);
    xml_node_add_leaf(arena, photo, "BINVAL", avatar->data);
}

/* ---- Presence ---------------------------------------------------------------------------- */

bool avatar_mark(struct arena *arena, struct xml_node *presence, struct span hash)
{
    const struct xml_node *x = xml_node_child(presence, "x", AVATAR_UPDATE);
    const struct xml_node *photo = x ? xml_node_child(x, "photo", AVATAR_UPDATE) : NULL;
    const struct span hash_text = photo ? xml_node_text(photo, arena) : SPAN_NONE;

    if (photo && (hash_text.size == 0 || span_equal(hash_text, hash)))
        return false;
    (void)xml_node_remove_all(presence, "x", AVATAR_UPDATE);
    struct xml_node *mark = xml_node_add_new(arena, presence, "x", AVATAR_UPDATE);
    if (hash.size)
        xml_node_add_leaf(arena, mark, "photo", hash);
    else
        xml_node_add_new(arena, mark, "photo", AVATAR_UPDATE);
    return true;
}
