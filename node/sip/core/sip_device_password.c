/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/core/sip_device_password.h"

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/directory/phone_credential.h"
#include "node/sip/core/sip_incoming.h"
#include "proto/auth/address.h"
#include "replication/commit_send.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/read/read_device_password.h"
#include "replication/replica.h"

uint64_t sip_device_password_match(struct sip_incoming *request, const Admin__EndUser *user,
                                   const struct sip_digest *digest, bool *ret_has_any)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    READ_OWNED Store__UserRow *account = NULL;
    struct phone_credential credential;

    if (!directory_user_has_im(user) ||
        !span_equal(address_domain_of(span_text(user->address)), digest->realm) ||
        read_user(replica_view(request->context->replica), span_text(user->address),
                  &account) != 1)
        return 0;
    const Store__DevicePasswords *list = read_device_password_list(account, &arena);
    for (size_t i = 0; i < list->n_items; i++) {
        const Store__DevicePassword *device = list->items[i];
        *ret_has_any = *ret_has_any || device->is_sip;
        if (read_device_password_is_active(device, monoclock_wall_us()) &&
            phone_credential_find(device->sip_digests, digest->username, &credential) &&
            sip_digest_verify(digest, request->message->method_name,
                              span_text(digest->algorithm == SIP_DIGEST_MD5
                                            ? credential.md5
                                            : credential.sha256)))
            return device->id;
    }
    return 0;
}

void sip_device_password_note_use(struct sip_incoming *request)
{
    const struct sip_context *context = request->context;
    CLEANUP(arena_wipe) struct arena arena = {0};
    Store__DevicePasswordChange change = STORE__DEVICE_PASSWORD_CHANGE__INIT;
    Store__DevicePasswords *list = NULL;
    struct replica_status status;

    (void)read_device_password_load(replica_view(context->replica), request->sender, &arena,
                                    &list);
    const Store__DevicePassword *device =
        read_device_password_find(list, request->device_password);
    if (!device || !read_device_password_is_use_due(device, monoclock_wall_us()))
        return;
    replica_status(context->replica, &status);
    change.user = arena_text(&arena, request->sender);
    change.used = device->id;
    if (status.is_ready)
        commit_send(context->replica, context->loop,
                    STORE_COMMAND(DEVICE_PASSWORD_CHANGE, device_password_change, &change),
                    NULL, NULL);
}
