/* SPDX-License-Identifier: Apache-2.0 */
#include "node/auth/auth_device.h"

#include <openssl/crypto.h>

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "node/auth/fake_verifier.h"
#include "proto/auth/device_secret.h"
#include "proto/auth/verifier_record.h"
#include "replication/read/read.h"
#include "replication/read/read_device_password.h"

int auth_device_match(const struct statedb_view *view, const struct auth_account *account,
                      struct span password, uint64_t *ret_id)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    Store__DevicePasswords *list = NULL;
    uint8_t hash[DEVICE_SECRET_HASH_SIZE];

    *ret_id = 0;
    if (!account->has_device_passwords)
        return 0;
    const int rc = read_device_password_load(view, span_text(account->name), &arena, &list);
    device_secret_hash(password, hash);
    for (size_t i = 0; i < list->n_items; i++) {
        const Store__DevicePassword *device = list->items[i];
        if (device->hash.len == sizeof(hash) &&
            CRYPTO_memcmp(device->hash.data, hash, sizeof(hash)) == 0 &&
            read_device_password_is_active(device, monoclock_wall_us()))
            *ret_id = device->id;
    }
    return rc;
}

void auth_device_take_salt(const Store__DevicePasswords *list, struct scram_verifier *verifier)
{
    CLEANUP(scram_verifier_wipe) struct scram_verifier first = {0};

    for (size_t i = 0; i < list->n_items; i++) {
        const Store__DevicePassword *device = list->items[i];
        if (verifier_record_find(device->verifiers, device->n_verifiers, verifier->kind,
                                 &first) != 1)
            continue;
        memcpy(verifier->salt, first.salt, sizeof(first.salt));
        verifier->salt_size = first.salt_size;
        verifier->iterations = first.iterations;
        return;
    }
}

/* An account without a password keeps the salt that it had as an unknown user, so that a first
 * device password changes nothing that strangers see. */
int auth_device_salt(const struct statedb_view *view, struct span user,
                     enum scram_verifier_kind kind, struct scram_verifier *ret_verifier)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    READ_OWNED Store__UserRow *account = NULL;
    int rc = read_user(view, user, &account);

    if (rc < 0)
        return rc;
    if (!account ||
        verifier_record_find(account->verifiers, account->n_verifiers, kind, ret_verifier) != 1)
        rc = fake_verifier_make(view, user, kind, ret_verifier);
    auth_device_take_salt(read_device_password_list(account, &arena), ret_verifier);
    return rc < 0 ? rc : 0;
}
