/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/peer/apply_erasure.h"

#include <string.h>

#include "base/util/cleanup.h"
#include "presenced/store/v1/upload_store.pb-c.h"
#include "replication/apply/apply.h"
#include "replication/apply/chat/apply_file.h"
#include "replication/apply/peer/apply_compare_state.h"
#include "replication/apply/peer/apply_outbox.h"
#include "replication/apply/user/apply_address.h"
#include "replication/apply/user/apply_upload.h"
#include "replication/read/read_compliance.h"
#include "replication/read/read_identity.h"
#include "replication/read/read_object.h"
#include "replication/read/read_peer.h"
#include "replication/read/read_upload.h"

enum { ERASURE_STEP_ROWS = 1000 };

void apply_erasure_account(struct apply *a, struct span user, char *account)
{
    const Store__PeerListRow *peers = apply_peers(a);
    Peering__Erasure erasure = PEERING__ERASURE__INIT;

    apply_upload_revoke(a, account, true);
    erasure.account = account;
    erasure.user = apply_text(a, user);
    for (size_t i = 0; account[0] && i < peers->n_ids; i++)
        if (read_peer_has_features(apply_outbox_peer(a, peers->ids[i])))
            apply_outbox_add_unlimited(a, peers->ids[i], &erasure);
}

/* Whether it is this cluster's file, and was erased after that log index. */
static bool erasure_is_news(struct apply *a, const Store__UploadRow *upload, uint64_t after)
{
    if (!upload || strcmp(upload->account, READ_UPLOAD_PEER) == 0)
        return false;
    if (upload->removal && upload->removal->erased_index > after &&
        upload->removal->cause != STORE__UPLOAD_REMOVAL__CAUSE__REFUSED)
        return true;
    if (!upload->account[0])
        return false;
    keyspace_mention(&a->key, a->group, SPAN(""), KEYSPACE_MENTION_UPLOADER,
                     span_text(upload->account));
    const Store__UploaderRow *owner = APPLY_GET(a, KEYSPACE_MENTIONS, store__uploader_row);
    return owner && owner->is_erased && owner->revoked_index > MAX(after, upload->index);
}

void apply_erasure_scan(struct apply *a, uint64_t peer, uint32_t size)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};
    Store__PeerComparisonRow *state = apply_compare_state_get(a, peer);
    Peering__Erasure erasure = PEERING__ERASURE__INIT;
    size_t at = 0, used = 0;

    if (!state->erasing_after[0])
        state->erasing = read_upload_erasure(a->view);
    keyspace_mention(&upper, a->group, SPAN(""), KEYSPACE_MENTION_UPLOAD, SPAN("\xff"));
    keyspace_mention(&a->key, a->group, SPAN(""), KEYSPACE_MENTION_UPLOAD,
                     span_text(state->erasing_after));
    strbuf_add_byte(&a->key, '\0');
    const struct apply_list rows =
        apply_list_range(a, KEYSPACE_MENTIONS, strbuf_span(&upper), ERASURE_STEP_ROWS);
    erasure.files = arena_zeroed(a->arena, ERASURE_STEP_ROWS * sizeof(char *));
    for (; at < rows.count && used <= size; at++) {
        state->erasing_after =
            apply_text(a, span_from(keyspace_text_at(rows.rows[at].key, 1), 1));
        if (!erasure_is_news(a, APPLY_UNPACK(a, rows.rows[at].value, store__upload_row),
                             state->erased))
            continue;
        erasure.files[erasure.n_files++] = state->erasing_after;
        used += strlen(state->erasing_after);
    }
    if (at == rows.count && at < ERASURE_STEP_ROWS) {
        state->erased = state->erasing;
        state->erasing_after = UNCONST("");
    }
    apply_compare_state_put(a, peer, state);
    if (erasure.n_files > 0)
        (void)apply_outbox_add_bulk(a, peer, &erasure);
}

/* A peer may erase its leftover of an account that lives here, perhaps under another name. */
static bool erasure_is_at_home(struct apply *a, const Peering__Erasure *erasure)
{
    CLEANUP(strbuf_done) struct strbuf name = {0};
    const int rc =
        apply_checked(a, read_object_unique(a->view, READ_OBJECT_USER, READ_OBJECT_UUID,
                                            span_text(erasure->account), &name));
    const struct span user = rc == 1 ? strbuf_span(&name) : span_text(erasure->user);
    const Store__UserRow *row = apply_user(a, user);

    return row && !row->is_im_disabled &&
           strcmp(apply_address_account(a, user), erasure->account) == 0;
}

void apply_erasure_receive(struct apply *a, const Peering__Erasure *erasure)
{
    const Store__UploaderRow owner = STORE__UPLOADER_ROW__INIT;
    Store__UploadRow upload = STORE__UPLOAD_ROW__INIT;
    bool has_news = false;

    if (erasure->retracted)
        apply_file_retracted_at_peer(a, erasure->retracted);
    if (read_identity_is_valid(erasure->account) && !erasure_is_at_home(a, erasure))
        apply_upload_revoke(a, erasure->account, true);
    upload.account = UNCONST(READ_UPLOAD_PEER);
    upload.stamp_us = a->stamp_us;
    for (size_t i = 0; i < erasure->n_files; i++) {
        const struct span id = span_text(erasure->files[i]);
        keyspace_mention(&a->key, a->group, SPAN(""), KEYSPACE_MENTION_UPLOAD, id);
        const Store__UploadRow *known = APPLY_GET(a, KEYSPACE_MENTIONS, store__upload_row);
        if (!read_compliance_is_file_id(id) ||
            (known && (known->n_guest_posts == 0 || known->account[0] || known->removal)))
            continue;
        apply_put(a, KEYSPACE_MENTIONS, &upload.base);
        has_news = true;
    }
    if (!has_news)
        return;
    keyspace_mention(&a->key, a->group, SPAN(""), KEYSPACE_MENTION_UPLOADER,
                     SPAN(READ_UPLOAD_PEER));
    apply_put(a, KEYSPACE_MENTIONS, &owner.base);
    apply_upload_revoke(a, READ_UPLOAD_PEER, true);
}
